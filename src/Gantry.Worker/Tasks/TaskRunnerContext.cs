using Gantry.Wire;
using Gantry.Worker.Concurrency;
using Gantry.Worker.ContainerLogs;
using Gantry.Worker.Dns;
using Gantry.Worker.Docker;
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
) : INodeStorage
{
    public required TaskSecretFiles Files { get; init; }

    public required ProjectMountProvisioner ProjectMounts { get; init; }

    public required VolumeArchiver VolumeContents { get; init; }

    public required ManagerContactTracker Contact { get; init; }

    public required SavedTaskStore SavedTasks { get; init; }

    public required IHostNetwork HostNetwork { get; init; }

    public required IHostProcesses Processes { get; init; }

    public required HostFolderInspector HostFolders { get; init; }

    public required ContainerLogSaver LogSaver { get; init; }

    /// <summary>The containers that published ports route to.</summary>
    public required PublishedBackendAddresses Published { get; init; }

    public required StartingDnsClients StartingDnsClients { get; init; }

    public TaskRunnerSet Runners { get; init; } = new();

    public StorageHandoverCheck Handover => new(Engine, ClusterId, Runners);

    /// <summary>Set by the session. Null until this process has received assignments.</summary>
    public FollowedRevision? Followed { get; set; }

    /// <summary>The engine's description of itself. Null after each lost connection, because an upgrade restarts it.</summary>
    public EngineInfo? EngineInfo { get; set; }

    /// <inheritdoc cref="EngineHostSettings.FindOpenFileLimit"/>
    public async Task<long?> FindOpenFileLimitAsync(CancellationToken ct) =>
        new EngineHostSettings().FindOpenFileLimit(await GetEngineInfoAsync(ct));

    public async Task<EngineInfo> GetEngineInfoAsync(CancellationToken ct) =>
        EngineInfo ??= await Engine.GetInfoAsync(ct);
}
