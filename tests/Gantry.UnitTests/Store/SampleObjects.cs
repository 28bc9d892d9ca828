using Gantry.Model.Deployments;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Networks;
using Gantry.Model.Nodes;
using Gantry.Model.Registries;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Tasks;
using Gantry.Model.Volumes;
using Gantry.Store;

namespace Gantry.UnitTests.Store;

/// <summary>Makes records for the store's tests: small, valid, and the same in every run.</summary>
internal sealed class SampleObjects(int seed = 1)
{
    public static readonly DateTimeOffset Time = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public IdGenerator Ids { get; } = IdGenerator.CreateSeeded(seed);

    /// <summary>A transaction on an empty snapshot that is never committed.</summary>
    public static Transaction Draft(int operations = 1_000) =>
        new(Snapshot.Empty, new CommitSizeLimits(operations, null), static () => { });

    public static Stack Stack(string name, int revision = 1) => new(name, revision, 0, Time, Time, "ada");

    public static StackRevision StackRevision(string stack, int number) =>
        new(stack, number, [1, 2, 3], [], [], [], Time, "ada");

    public static Network Network(string name, string? stack = "shop") =>
        new(stack, new NetworkSpec(name), new Dictionary<NodeId, string>());

    public static Volume Volume(string name, string? stack = "shop") => new(stack, new VolumeSpec(name), []);

    public static StoredRegistryLogin Registry(string host) => new(host, "ada", [4, 5], Time);

    public static ServiceRevision Revision(ServiceId service, int number) =>
        new(service, number, "hash", new ContainerSpec("busybox:1.36"), Time);

    public static ClusterEvent Event(string message, TimeSpan after = default) =>
        new(Time + after, "stack.deployed", message);

    public static ServiceTask Moved(ServiceTask task, TaskState state, NodeId? node = null) =>
        task with
        {
            NodeId = node ?? task.NodeId,
            Observed = task.Observed with { State = state },
        };

    public Service Service(string name, string stack = "shop") =>
        new(
            Ids.CreateServiceId(),
            stack,
            new ServiceSpec(name, new ContainerSpec("busybox:1.36")),
            ServiceOverrides.None,
            1,
            Time,
            Time
        );

    public Node Node(string name) =>
        new(
            Ids.CreateNodeId(),
            name,
            NodeState.Ready,
            NodeAvailability.Active,
            "192.0.2.1",
            ReportedNodeProperties.Unknown,
            0,
            Time
        );

    public Deployment Deployment(string stack = "shop", int minutes = 0) =>
        new(
            Ids.CreateDeploymentId(),
            stack,
            null,
            DeploymentTrigger.Deploy,
            0,
            1,
            DeploymentState.Running,
            "ada",
            Time + TimeSpan.FromMinutes(minutes)
        );

    public ServiceTask Task(Service service, int slot, NodeId? node = null, TaskState? state = null, int age = 0) =>
        new(
            Ids.CreateTaskId(),
            service.Id,
            service.Stack,
            service.Name,
            slot,
            1,
            node,
            DesiredTaskState.Running,
            new ObservedTaskStatus(state ?? (node is null ? TaskState.New : TaskState.Assigned), Time),
            Time - TimeSpan.FromMinutes(age)
        )
        {
            Reservation = new ComputeResources(CpuNanos: 100, MemoryBytes: 1_000, Pids: 1),
        };
}
