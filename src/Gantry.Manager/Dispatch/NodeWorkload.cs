using Gantry.Model.Ids;
using Gantry.Model.Tasks;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Volumes;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Dispatch;

/// <summary>The tasks of one node, and the networks and volumes that it must have. Pure. Unchanged parts are the same objects.</summary>
internal sealed record NodeWorkload
{
    public static readonly NodeWorkload None = new();

    public IReadOnlyDictionary<TaskId, AssignedTask> Tasks { get; private init; } =
        new Dictionary<TaskId, AssignedTask>();

    /// <summary>The full names of the networks of its tasks, in order.</summary>
    public IReadOnlyList<string> NetworkNames { get; private init; } = [];

    /// <summary>Those of <see cref="NetworkNames"/> that exist, without their services.</summary>
    public IReadOnlyList<AssignedNetwork> Networks { get; private init; } = [];

    public IReadOnlyList<VolumeSpec> Volumes { get; private init; } = [];

    public IReadOnlyList<string> VolumesToRemove { get; private init; } = [];

    public bool IsEmpty => Tasks.Count + NetworkNames.Count + Volumes.Count + VolumesToRemove.Count == 0;

    /// <summary>Whether a task waits for its start or is stopping. Its assignment then also depends on other tasks.</summary>
    public static bool IsInTransition(ServiceTask task) => task.Desired != DesiredTaskState.Running && !task.HasEnded;

    public bool UsesAny(IReadOnlySet<string> networks) => networks.Count > 0 && NetworkNames.Any(networks.Contains);

    /// <param name="isStale">Whether the assignment of a task must be derived again.</param>
    public NodeWorkload WithTasks(Snapshot state, NodeId node, Func<ServiceTask, bool> isStale)
    {
        Dictionary<TaskId, AssignedTask> tasks = [];
        SortedSet<string> networks = new(StringComparer.Ordinal);
        foreach (var task in state.GetTasksOnNode(node).Where(IsAssigned))
        {
            var assigned = Tasks.GetValueOrDefault(task.Id);
            if (assigned is null || isStale(task))
                assigned = UpdateTask(state, task, assigned);
            if (assigned is not null)
                tasks[task.Id] = assigned;

            var container = assigned?.Container ?? state.FindRevision(task.ServiceId, task.Revision)?.Container;
            if (container is not null && !task.HasEnded)
                networks.UnionWith(container.Networks.Select(attachment => attachment.Network));
        }

        var isSame =
            tasks.Count == Tasks.Count
            && tasks.All(task => ReferenceEquals(task.Value, Tasks.GetValueOrDefault(task.Key)));
        return this with
        {
            Tasks = isSame ? Tasks : tasks,
            NetworkNames = networks.ToList().ReuseIfEqual(NetworkNames),
        };
    }

    /// <param name="changed">The networks whose assignments must be derived again.</param>
    /// <param name="create">Returns null for a network that does not exist.</param>
    public NodeWorkload WithNetworks(IReadOnlySet<string> changed, Func<string, AssignedNetwork?> create)
    {
        var known = Networks
            .Where(network => !changed.Contains(network.Spec.Name))
            .ToDictionary(network => network.Spec.Name);
        var networks = NetworkNames
            .Select(name => known.GetValueOrDefault(name) ?? create(name))
            .OfType<AssignedNetwork>();
        return this with { Networks = networks.ToList().ReuseIfEqual(Networks) };
    }

    public NodeWorkload WithVolumes(NodeId node, IEnumerable<Volume> volumes)
    {
        var byRemoval = volumes.ToLookup(volume => volume.IsRemoved);
        return this with
        {
            Volumes = byRemoval[false].Select(volume => volume.GetNodeSpec(node)).ToList().ReuseEqualItems(Volumes),
            VolumesToRemove = byRemoval[true].Select(volume => volume.Name).ToList().ReuseIfEqual(VolumesToRemove),
        };
    }

    private static bool IsAssigned(ServiceTask task) =>
        task.State >= TaskState.Assigned && !task.Observed.IsContainerGone;

    private static AssignedTask? UpdateTask(Snapshot state, ServiceTask task, AssignedTask? before)
    {
        if (VolumeFillOrder.MustWait(state, task) || AssignedTaskMapper.CreateTask(state, task) is not { } assigned)
            return null;
        return before is not null && AssignedTaskMapper.AreEqual(assigned, before) ? before : assigned;
    }
}
