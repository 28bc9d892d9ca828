using Gantry.Model.Ids;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Testing;
using Gantry.Testing.Engine;
using Gantry.Testing.Machine;
using Gantry.UnitTests.Store;
using Gantry.Wire;
using Gantry.Worker.Concurrency;
using Gantry.Worker.ContainerLogs;
using Gantry.Worker.Dns;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Docker.Wire;
using Gantry.Worker.Networking;
using Gantry.Worker.Probes;
using Gantry.Worker.ProjectFiles;
using Gantry.Worker.StateFiles;
using Gantry.Worker.Tasks;
using Gantry.Worker.Volumes;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.Worker;

/// <summary>A worker's parts around a simulated engine, on a clock that the test moves.</summary>
internal sealed class WorkerNode : IAsyncDisposable
{
    public const string Cluster = "testcluster";

    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(20);

    private readonly IdGenerator _ids = IdGenerator.CreateSeeded(7);
    private readonly CancellationTokenSource _stop = new();
    private readonly List<Task> _loops = [];
    private readonly TemporaryFolder _pauses = new();
    private readonly string _files = $"/dev/shm/gantry-test-{IdGenerator.CreateSecure().CreateTaskId()}";

    public WorkerNode()
    {
        Engine = new SimulatedEngine(Time, "n1");
        Pulled = new PulledImages([], _ => { });
        var images = new NodeImagePuller(
            Engine,
            (_, _, _) => Task.FromResult<EngineRegistryAuth?>(null),
            new ImageTransferClient(
                Engine,
                new NodeImageCatalog(Engine, Pulled, Time),
                ct => ImageStreams(ct),
                Path.GetTempPath(),
                Time
            ),
            Pulled,
            Time,
            NullLogger<NodeImagePuller>.Instance
        );
        var keptLogs = new KeptLogStore(
            "/none",
            LogRetention.Default with
            {
                MaxAge = TimeSpan.Zero,
            },
            Time,
            NullLogger.Instance
        );
        var logSaver = new ContainerLogSaver(Engine, keptLogs, Time, NullLogger<ContainerLogSaver>.Instance);
        var volumes = new NodeVolumeProvisioner(Engine, Cluster, logSaver);
        Node = new TaskRunnerContext(
            Engine,
            Cluster,
            images,
            new NodeNetworkProvisioner(Engine, Cluster, () => Interfaces, Learn),
            volumes,
            new ProbeRunner(Engine, Network, Time),
            new TaskStatusOutbox(),
            new ConcurrencyGate(4),
            new WorkerIdentity(IdGenerator.CreateSeeded(8).CreateNodeId(), "n1", "192.0.2.1")
        )
        {
            ProjectMounts = new ProjectMountProvisioner(
                Engine,
                volumes,
                new ProjectTreeCache($"{_files}-trees", _ => Task.FromResult(Stream.Null), TimeProvider.System),
                TimeProvider.System
            ),
            Contact = new ManagerContactTracker(Time),
            SavedTasks = new SavedTaskStore(Path.Combine(_pauses.Path, "tasks"), Time, NullLogger.Instance),
            VolumeContents = CreateArchiver(volumes),
            Files = new TaskSecretFiles(_files, (kind, name, version, _) =>
                Task.FromResult(
                    Secrets.GetValueOrDefault((kind, name, version)) is { } value ? new SecretValue(value) : null
                )
            ),
            HostNetwork = Network,
            Processes = Processes,
            HostFolders = new HostFolderInspector("/", TimeProvider.System),
            LogSaver = logSaver,
            Published = new PublishedBackendAddresses(),
            StartingDnsClients = new StartingDnsClients(Time),
        };
        Tasks = new NodeTaskReconciler(Node, Moved.Add, Time, NullLogger<NodeTaskReconciler>.Instance);
    }

    /// <summary>The secrets and configs that the manager has, by kind, name and version.</summary>
    public Dictionary<(SecretKind, string, int), byte[]> Secrets { get; } = [];

    /// <summary>Opens the stream over which this node gets images from others.</summary>
    public Func<CancellationToken, Task<Stream>> ImageStreams { get; set; } = NoImageSource.OpenAsync;

    /// <summary>Ranges that the machine's interfaces have.</summary>
    public List<string> Interfaces { get; } = [];

    public ScriptedHostNetwork Network { get; } = new();

    public ScriptedHostProcesses Processes { get; } = new();

    /// <summary>Returns the folder with a task's secrets.</summary>
    public string GetFiles(AssignedTask task) => Path.Combine(_files, task.Id.ToString());

    public ManualTime Time { get; } = new();

    public SimulatedEngine Engine { get; }

    public PulledImages Pulled { get; }

    public TaskRunnerContext Node { get; }

    public NodeTaskReconciler Tasks { get; }

    public List<IReadOnlyList<DnsClientContainer>> Moved { get; } = [];

    /// <summary>The subnets of external networks, as last reported.</summary>
    public IReadOnlyDictionary<string, ExternalNetworkSubnet> Learned { get; private set; } =
        new Dictionary<string, ExternalNetworkSubnet>();

    /// <summary>An additional callback for those subnets.</summary>
    public Action<IReadOnlyDictionary<string, ExternalNetworkSubnet>>? Learning { get; set; }

    public List<TaskId> Started { get; } = [];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public AssignedTask NewTask(
        string image = "sim:runs",
        DesiredTaskState desired = DesiredTaskState.Running,
        TaskState observed = TaskState.Assigned,
        ContainerSpec? spec = null
    ) =>
        new(
            _ids.CreateTaskId(),
            "shop",
            "web",
            _ids.CreateServiceId(),
            Slot: 1,
            Revision: 1,
            "hash",
            image,
            (spec ?? new ContainerSpec(image)) with
            {
                Image = image,
            },
            desired,
            observed
        );

    /// <summary>A runner whose loop ends with the test.</summary>
    public TaskRunner Run(AssignedTask task, ObservedTaskContainer? container = null)
    {
        var runner = new TaskRunner(task, container, Node, Started.Add, Time, NullLogger.Instance);
        _loops.Add(runner.RunAsync(_stop.Token));
        return runner;
    }

    public void StopRunners() => _stop.Cancel();

    public Task RunnersEndedAsync() => Task.WhenAll(_loops);

    /// <summary>Returns the task's latest pending status, or null if there is none yet.</summary>
    public ObservedTaskStatus? FindStatus(TaskId id) =>
        Node.Outbox.TakePending().Reports.FirstOrDefault(r => r.Id == id)?.Observed;

    public async Task<ObservedTaskStatus> SaysAsync(AssignedTask task, Func<ObservedTaskStatus, bool> claim)
    {
        await WaitUntilAsync(
            () => FindStatus(task.Id) is { } status && claim(status),
            () => $"task said: {FindStatus(task.Id)}"
        );
        return FindStatus(task.Id) ?? throw new InvalidOperationException("It was said a moment ago.");
    }

    public Task<ObservedTaskStatus> ReachesAsync(AssignedTask task, TaskState state) =>
        SaysAsync(task, o => o.State == state);

    /// <summary>Waits for the condition without advancing the clock.</summary>
    public static Task WaitUntilAsync(Func<bool> condition, Func<string>? instead = null) =>
        WaitAsync(condition, () => { }, instead);

    public static async Task HoldsAsync(Func<Task<bool>> condition)
    {
        var start = TimeProvider.System.GetTimestamp();
        while (!await condition())
        {
            Assert.True(TimeProvider.System.GetElapsedTime(start) < WaitTimeout, "The condition was not met in time.");
            await Task.Delay(TimeSpan.FromMilliseconds(1), TimeProvider.System, Ct);
        }
    }

    /// <summary>Moves the clock in small steps until the condition holds.</summary>
    public Task AdvanceUntilAsync(Func<bool> condition, Func<string>? instead = null) =>
        WaitAsync(condition, () => Time.Advance(TimeSpan.FromMilliseconds(50)), instead);

    /// <summary>Moves the clock that far, in small steps that let loops keep up.</summary>
    public async Task AdvanceAsync(TimeSpan span)
    {
        var end = Time.GetUtcNow() + span;
        while (Time.GetUtcNow() < end)
        {
            Time.Advance(TimeSpan.FromMilliseconds(100));
            await SettleAsync();
        }
    }

    /// <summary>Creates the archiver of a worker that has just started on this node.</summary>
    public VolumeArchiver CreateArchiver(NodeVolumeProvisioner volumes) =>
        new(
            Engine,
            volumes,
            new ContainerPauser(Engine, volumes, _pauses.Path, (_, _) => null, Time),
            Path.GetTempPath(),
            Time
        );

    public async Task<IReadOnlyList<ContainerSummary>> GetContainersAsync() =>
        await Engine.Containers.ListAsync(EngineObjectFilter.None, all: true, Ct);

    public async ValueTask DisposeAsync()
    {
        Engine.ComeUp();
        Engine.Gate.Resume();
        TaskSecretFiles.RemoveFolder(_files);
        Engine.Gate.Fault = _ => null;
        Engine.Gate.Duration = _ => TimeSpan.Zero;
        await _stop.CancelAsync();
        await RunnersEndedAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Tasks.StopAsync(CancellationToken.None);
        _pauses.Dispose();
        Tasks.Dispose();
        Node.Networks.Dispose();
        Node.Probes.Dispose();
        _stop.Dispose();
    }

    // Simulated work never blocks, so it settles after a few yields to the thread pool.
    private static async Task SettleAsync()
    {
        for (var turn = 0; turn < 20; turn++)
            await Task.Yield();
    }

    private static async Task WaitAsync(Func<bool> condition, Action turn, Func<string>? instead)
    {
        var start = TimeProvider.System.GetTimestamp();
        while (!condition())
        {
            Assert.True(
                TimeProvider.System.GetElapsedTime(start) < WaitTimeout,
                $"The condition was not met in time. {instead?.Invoke()}"
            );
            turn();
            await Task.Delay(TimeSpan.FromMilliseconds(1), TimeProvider.System, Ct);
        }
    }

    private void Learn(IReadOnlyDictionary<string, ExternalNetworkSubnet> external)
    {
        Learned = external;
        Learning?.Invoke(external);
    }
}
