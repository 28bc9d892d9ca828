using Gantry.Model.Tasks;
using Gantry.Wire;
using Gantry.Worker.Concurrency;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Docker.Wire;
using Gantry.Worker.Networking;
using Gantry.Worker.Probes;
using Gantry.Worker.ProjectFiles;
using Gantry.Worker.StateFiles;
using Gantry.Worker.Volumes;

namespace Gantry.Worker.Tasks;

/// <summary>
/// The dependencies that all task runners of a node share: the engine with its images, networks and volumes, the
/// probes, the status outbox, and the limit on concurrent starts.
/// </summary>
/// <param name="Turns">
/// One turn covers both the creation and the start of a container. With separate turns, all containers of a deploy would
/// be created before the first one starts.
/// </param>
internal sealed record TaskRunnerContext(
    IEngine Engine,
    string ClusterId,
    NodeImagePuller Images,
    NodeNetworkProvisioner Networks,
    NodeVolumeProvisioner Volumes,
    ProbeRunner Probes,
    TaskStatusOutbox Outbox,
    ConcurrencyGate Turns,
    WorkerIdentity Self
)
{
    public required TaskSecretFiles Files { get; init; }

    public required ProjectMountProvisioner ProjectMounts { get; init; }

    public required VolumeArchiver VolumeContents { get; init; }

    public required ManagerContactTracker Contact { get; init; }

    public required SavedTaskStore SavedTasks { get; init; }

    /// <summary>Returns the runners of all tasks of the node. Set by their reconciler.</summary>
    public Func<IReadOnlyList<TaskRunner>> GetRunners { get; set; } = static () => [];

    /// <inheritdoc cref="IHostNetwork.AnswersHttpAsync"/>
    public Func<int, string, IReadOnlyList<int>, CancellationToken, Task<bool>> AnswersHttpAsync { get; init; } =
        static (_, _, _, _) => Task.FromResult(false);

    /// <inheritdoc cref="IHostNetwork.ReadPorts"/>
    public Func<int, IReadOnlyCollection<int>, TaskPorts?> ReadPorts { get; init; } =
        static (_, wanted) => new() { Listening = [.. wanted] };

    /// <summary>Saves the log of a container that is about to be removed. The task is null if it is unknown.</summary>
    public Func<string, AssignedTask?, CancellationToken, Task> SaveLogAsync { get; init; } =
        static (_, _, _) => Task.CompletedTask;

    public HostFolderInspector HostFolders { get; init; } = new("/", TimeProvider.System);

    /// <summary>Set by the session. Null until this process has received assignments.</summary>
    public FollowedRevision? Followed { get; set; }

    /// <summary>The engine's description of itself. Null after each lost connection, because an upgrade restarts it.</summary>
    public EngineInfo? EngineInfo { get; set; }

    public StorageHandoverCheck Handover { get; } = new(Engine, ClusterId);

    /// <summary>The containers that published ports route to.</summary>
    public PublishedBackendAddresses Published { get; init; } = new();

    /// <summary>Runs the start of a container on several networks: see <see cref="Dns.StartingDnsClients"/>.</summary>
    public Func<Func<Task>, Task> StartOnSeveralNetworks { get; init; } = static start => start();

    /// <summary>
    /// Returns the number of connections that others have open to a container, given its first process.
    /// </summary>
    public Func<int, int> ConnectionsOf { get; init; } = InboundConnectionCounter.Count;

    /// <summary>
    /// Makes the kernel forget a container's ended connections, and returns whether a client is still connecting.
    /// </summary>
    public Func<IEnumerable<TaskAddress>, bool> ForgetConnections { get; init; } = ConntrackTable.ForgetEnded;

    /// <summary>
    /// Whether the kernel still has the container's first process. Also false if this worker cannot see it.
    /// </summary>
    public Func<ObservedTaskContainer, bool> HasProcess { get; init; } = static _ => false;

    /// <summary>Calls back when the process with a PID has ended.</summary>
    public Action<int, Action> WhenProcessEnds { get; init; } = static (_, _) => { };

    /// <inheritdoc cref="EngineHostSettings.FindOpenFileLimit"/>
    public async Task<long?> FindOpenFileLimitAsync(CancellationToken ct) =>
        new EngineHostSettings().FindOpenFileLimit(await GetEngineInfoAsync(ct));

    public async Task<EngineInfo> GetEngineInfoAsync(CancellationToken ct) =>
        EngineInfo ??= await Engine.GetInfoAsync(ct);
}
