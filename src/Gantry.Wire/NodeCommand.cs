using System.Text.Json.Serialization;
using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.Model.Ids;
using Gantry.Model.Images;
using Gantry.Model.Importing;
using Gantry.Model.Ingress;
using Gantry.Model.Networks;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Provisioning;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Tasks;
using Gantry.Model.Volumes;

namespace Gantry.Wire;

/// <summary>
/// What the manager asks a worker to do, apart from running tasks. A closed set, so no request can name a program of the
/// host. An address is the node's own address in the mesh. See decision 0058.
/// </summary>
[JsonPolymorphic(TypeDiscriminatorPropertyName = "type")]
[JsonDerivedType(typeof(ReadLogs), "readLogs")]
[JsonDerivedType(typeof(ReadKeptLogs), "readKeptLogs")]
[JsonDerivedType(typeof(Exec), "exec")]
[JsonDerivedType(typeof(Connect), "connect")]
[JsonDerivedType(typeof(SendFiles), "sendFiles")]
[JsonDerivedType(typeof(ReceiveFiles), "receiveFiles")]
[JsonDerivedType(typeof(ReadTaskUsage), "readTaskUsage")]
[JsonDerivedType(typeof(ReadNetworkStatus), "readNetworkStatus")]
[JsonDerivedType(typeof(FindPortHolders), "findPortHolders")]
[JsonDerivedType(typeof(ReadBackendTraffic), "readBackendTraffic")]
[JsonDerivedType(typeof(CheckLogin), "checkLogin")]
[JsonDerivedType(typeof(ResolveImage), "resolveImage")]
[JsonDerivedType(typeof(PrepareImage), "prepareImage")]
[JsonDerivedType(typeof(PruneImages), "pruneImages")]
[JsonDerivedType(typeof(SendImage), "sendImage")]
[JsonDerivedType(typeof(ReceiveImage), "receiveImage")]
[JsonDerivedType(typeof(ListVolumes), "listVolumes")]
[JsonDerivedType(typeof(InspectVolumes), "inspectVolumes")]
[JsonDerivedType(typeof(InspectFolders), "inspectFolders")]
[JsonDerivedType(typeof(CompareFiles), "compareFiles")]
[JsonDerivedType(typeof(RemoveVolume), "removeVolume")]
[JsonDerivedType(typeof(SendVolumes), "sendVolumes")]
[JsonDerivedType(typeof(ReceiveVolume), "receiveVolume")]
[JsonDerivedType(typeof(SendVolumeCopy), "sendVolumeCopy")]
[JsonDerivedType(typeof(ReceiveVolumeCopy), "receiveVolumeCopy")]
[JsonDerivedType(typeof(MeasureKeptCopy), "measureKeptCopy")]
[JsonDerivedType(typeof(ExpireKeptCopy), "expireKeptCopy")]
[JsonDerivedType(typeof(InstallKeptCopy), "installKeptCopy")]
[JsonDerivedType(typeof(GetLineages), "getLineages")]
[JsonDerivedType(typeof(AssignStandby), "assignStandby")]
[JsonDerivedType(typeof(ReceiveStandby), "receiveStandby")]
[JsonDerivedType(typeof(SettleStandby), "settleStandby")]
[JsonDerivedType(typeof(FindStandbyDamage), "findStandbyDamage")]
[JsonDerivedType(typeof(InstallStandby), "installStandby")]
[JsonDerivedType(typeof(BackUpVolumes), "backUpVolumes")]
[JsonDerivedType(typeof(HoldSnapshot), "holdSnapshot")]
[JsonDerivedType(typeof(RestoreVolumes), "restoreVolumes")]
[JsonDerivedType(typeof(ReceiveBinary), "receiveBinary")]
[JsonDerivedType(typeof(CheckBinary), "checkBinary")]
[JsonDerivedType(typeof(RunBinary), "runBinary")]
[JsonDerivedType(typeof(PrepareReboot), "prepareReboot")]
[JsonDerivedType(typeof(Reboot), "reboot")]
[JsonDerivedType(typeof(CreateExport), "createExport")]
[JsonDerivedType(typeof(CheckExport), "checkExport")]
[JsonDerivedType(typeof(RemoveExport), "removeExport")]
[JsonDerivedType(typeof(InitSwarm), "initSwarm")]
[JsonDerivedType(typeof(JoinSwarm), "joinSwarm")]
[JsonDerivedType(typeof(CheckSwarm), "checkSwarm")]
[JsonDerivedType(typeof(LeaveSwarm), "leaveSwarm")]
[JsonDerivedType(typeof(RemoveSwarmNode), "removeSwarmNode")]
[JsonDerivedType(typeof(DeploySwarmStack), "deploySwarmStack")]
[JsonDerivedType(typeof(InstallK3s), "installK3s")]
[JsonDerivedType(typeof(CheckK3s), "checkK3s")]
[JsonDerivedType(typeof(UninstallK3s), "uninstallK3s")]
[JsonDerivedType(typeof(RemoveK3sNode), "removeK3sNode")]
[JsonDerivedType(typeof(ReadInventory), "readInventory")]
[JsonDerivedType(typeof(ReadContainerFile), "readContainerFile")]
[JsonDerivedType(typeof(HoldVolumes), "holdVolumes")]
[JsonDerivedType(typeof(ReleaseVolumes), "releaseVolumes")]
[JsonDerivedType(typeof(MoveVolumeFiles), "moveVolumeFiles")]
[JsonDerivedType(typeof(CheckVolumes), "checkVolumes")]
[JsonDerivedType(typeof(SuspendServices), "suspendServices")]
[JsonDerivedType(typeof(CheckServices), "checkServices")]
[JsonDerivedType(typeof(ResumeServices), "resumeServices")]
[JsonDerivedType(typeof(WaitForContainersToStop), "waitForContainersToStop")]
public abstract record NodeCommand
{
    /// <summary>For commands that visit every file of a volume or image.</summary>
    private static readonly TimeSpan DiskTimeout = TimeSpan.FromHours(1);

    /// <summary>How long the manager waits for the result, or for the start of the stream.</summary>
    public virtual TimeSpan GetTimeout() => TimeSpan.FromSeconds(30);

    /// <summary>The worker sends <see cref="LogLine"/> objects as JSON, one per line.</summary>
    public sealed record ReadLogs(TaskId TaskId, TaskLogOptions Options) : StreamCommand;

    /// <summary>Like <see cref="ReadLogs"/>, for the containers that the node has removed. Lines are ordered by time.</summary>
    /// <param name="Except">The tasks that the manager reads with <see cref="ReadLogs"/>.</param>
    /// <param name="NodeName">The last part of the name of a global service's task.</param>
    public sealed record ReadKeptLogs(
        LogSelector Selector,
        IReadOnlyList<TaskId> Except,
        string NodeName,
        TaskLogOptions Options
    ) : StreamCommand
    {
        /// <summary>Short, because every node is asked, and no line is shown until all have answered.</summary>
        public override TimeSpan GetTimeout() => TimeSpan.FromSeconds(5);
    }

    /// <summary>Both sides send frames of <see cref="ExecFrame"/>.</summary>
    public sealed record Exec(TaskId TaskId) : StreamCommand;

    /// <summary>Opens a TCP connection inside a container. After a <see cref="TunnelStatus"/>, see <see cref="PortTunnel"/>.</summary>
    public sealed record Connect(TaskId TaskId, int Port) : StreamCommand;

    /// <summary>The worker sends a <see cref="TunnelStatus"/>, and then a tar archive of the path in blocks.</summary>
    public sealed record SendFiles(TaskId TaskId, string Path) : StreamCommand;

    /// <summary>
    /// The worker sends a <see cref="TunnelStatus"/>, gets a tar archive in blocks, and sends another status. It extracts
    /// the archive at the path if that is a folder, and otherwise beside it.
    /// </summary>
    public sealed record ReceiveFiles(TaskId TaskId, string Path) : StreamCommand;

    public sealed record ReadTaskUsage : NodeCommand<IReadOnlyList<TaskResourceUsage>>
    {
        public override TimeSpan GetTimeout() => TimeSpan.FromSeconds(3);
    }

    public sealed record ReadNetworkStatus : NodeCommand<NodeNetworkStatus>;

    /// <summary>Returns those of the ports on which a program of the node listens.</summary>
    public sealed record FindPortHolders(IReadOnlyList<PublishedPort> Ports) : NodeCommand<IReadOnlyList<HeldPort>>
    {
        // A deploy waits for every node.
        public override TimeSpan GetTimeout() => TimeSpan.FromSeconds(3);
    }

    /// <summary>Returns what the node's ingress has sent to these addresses; nothing if it has no ingress.</summary>
    public sealed record ReadBackendTraffic(IReadOnlyList<string> Addresses)
        : NodeCommand<IReadOnlyList<BackendTraffic>>
    {
        // An update goes on meanwhile, so one silent node must not delay the counts of the others.
        public override TimeSpan GetTimeout() => TimeSpan.FromSeconds(1);
    }

    /// <summary>Fails for good if the registry does not accept the login.</summary>
    public sealed record CheckLogin(RegistryLogin Login) : NodeCommand<NoResult>;

    /// <summary>Returns the digest that the registry has for a tag.</summary>
    public sealed record ResolveImage(string Image, RegistryLogin? Login) : NodeCommand<string>;

    /// <summary>Gets the image of a task that is not yet assigned to the node.</summary>
    public sealed record PrepareImage(AssignedTask Task) : NodeCommand<NoResult>
    {
        public override TimeSpan GetTimeout() => Timeout.InfiniteTimeSpan;
    }

    public sealed record PruneImages(bool IsDryRun) : NodeCommand<IReadOnlyList<PrunedImage>>
    {
        public override TimeSpan GetTimeout() => DiskTimeout;
    }

    /// <summary>The worker begins with an <see cref="ImageOffer"/>.</summary>
    public sealed record SendImage(string Image) : StreamCommand;

    /// <summary>The client begins with an <see cref="ImageOffer"/>; the worker ends with an <see cref="ImageTransferResult"/>.</summary>
    /// <param name="Name">Null leaves the image without a name.</param>
    /// <param name="Owner">Null if the image is not sent for a stack.</param>
    /// <param name="IsConfined">Whether the client may use, and learn of, only the images of that stack.</param>
    public sealed record ReceiveImage(string? Name, ImageOwner? Owner = null, bool IsConfined = false) : StreamCommand
    {
        public bool IsOfStack(string tag) => Owner is not null && KeptImageName.IsOfStack(tag, Owner.Stack);

        /// <summary>Whether an image with this tag is likely to have most files of the new one.</summary>
        public bool IsEarlierVersion(string tag) =>
            (Owner is not null && KeptImageName.IsOfService(tag, Owner))
            || (Name is not null && ImageReferenceParser.HaveSameRepository(tag, Name));
    }

    /// <param name="IsMeasured">Also measures the volumes, which takes long.</param>
    public sealed record ListVolumes(bool IsMeasured) : NodeCommand<IReadOnlyList<VolumeDiskUsage>>
    {
        public override TimeSpan GetTimeout() => IsMeasured ? DiskTimeout : base.GetTimeout();
    }

    /// <summary>Returns those of the volumes that the node has, and makes it report its volumes at once.</summary>
    /// <param name="Names">Names or name templates.</param>
    public sealed record InspectVolumes(IReadOnlyList<string> Names, bool IsMeasured, bool FindsDatabases = false)
        : NodeCommand<IReadOnlyList<VolumeDiskUsage>>
    {
        public override TimeSpan GetTimeout() => DiskTimeout;
    }

    /// <summary>Tells whether folders of the node have files, and a database. Each result has the path as its name.</summary>
    public sealed record InspectFolders(IReadOnlyList<string> Paths) : NodeCommand<IReadOnlyList<VolumeDiskUsage>>;

    /// <summary>Tells what a delivery of project files would do, without changing the volume.</summary>
    /// <param name="Previous">The tree that the delivery names as its previous one.</param>
    public sealed record CompareFiles(
        string Volume,
        ProjectTree Next,
        FileDelivery Delivery,
        ProjectTree? Previous = null
    ) : NodeCommand<FileComparison>
    {
        public override TimeSpan GetTimeout() => DiskTimeout;
    }

    /// <param name="AllowsForeign">Also removes a stale copy that Gantry did not create.</param>
    public sealed record RemoveVolume(string Name, bool AllowsForeign) : NodeCommand<NoResult>
    {
        public override TimeSpan GetTimeout() => DiskTimeout;
    }

    /// <summary>
    /// The worker sends a <see cref="VolumeOperationResult"/>, and then for each volume an archive in blocks and another
    /// result. An archive is valid only if that result has no problem.
    /// </summary>
    /// <param name="MaxPause">
    /// If set, the archives show one moment. For that, the containers that use the volumes are paused for at most this long.
    /// </param>
    /// <param name="MustBePlain">
    /// Refuses a volume that Gantry did not create or that has driver options; see <see cref="Stack.PlainVolumes"/>.
    /// </param>
    public sealed record SendVolumes(IReadOnlyList<string> Names, TimeSpan? MaxPause, bool MustBePlain) : StreamCommand;

    /// <summary>The client sends the content in blocks; the worker ends with a <see cref="VolumeOperationResult"/>.</summary>
    /// <param name="Spec">How to create the volume if it is missing, and whether it is current on the node.</param>
    /// <param name="IsForced">Stops the tasks that use the volume, instead of refusing.</param>
    /// <param name="MustBePlain">See <see cref="SendVolumes.MustBePlain"/>.</param>
    public sealed record ReceiveVolume(VolumeSpec Spec, bool IsForced, bool MustBePlain) : StreamCommand;

    /// <summary>
    /// The source of a move or of a standby copy, see <see cref="VolumeCopyPass"/>. Each pass has all volumes, in order.
    /// </summary>
    /// <param name="Others">The volumes after the first one.</param>
    public sealed record SendVolumeCopy(string Name, IReadOnlyList<string>? Others = null) : StreamCommand
    {
        /// <summary>The sync that the target has. If the source remembers it, only the changes since are sent.</summary>
        public DateTimeOffset? Since { get; init; }

        /// <summary>The blocks that the target lacks of that sync, one list for each volume. Null: none.</summary>
        public IReadOnlyList<IReadOnlyList<DamagedBlock>>? Damaged { get; init; }

        /// <summary>The time of this sync, under which the source remembers it. Null for a move.</summary>
        public DateTimeOffset? SyncedAt { get; init; }

        /// <summary>For a sync: the containers are paused for the final pass, for at most this long.</summary>
        public TimeSpan? MaxPause { get; init; }

        public List<string> GetNames() => [Name, .. Others ?? []];
    }

    /// <summary>The target of a move, see <see cref="VolumeCopyPass"/>.</summary>
    public sealed record ReceiveVolumeCopy(VolumeSpec Spec, long RequiredBytes) : StreamCommand;

    /// <summary>Makes the node report the <see cref="VolumeCopy.Kept"/> of a copy that no task uses.</summary>
    public sealed record MeasureKeptCopy(string Name, DateTimeOffset Now) : NodeCommand<NoResult>
    {
        public override TimeSpan GetTimeout() => DiskTimeout;
    }

    /// <summary>Removes a kept copy, and returns true. If its files have changed, it stays, and loses its lineage.</summary>
    public sealed record ExpireKeptCopy(string Name, KeptCopy Expected) : NodeCommand<bool>
    {
        public override TimeSpan GetTimeout() => DiskTimeout;
    }

    /// <summary>
    /// Like <see cref="RestoreVolumes"/>, with the files of a kept or standby copy on the node. That copy is gone afterwards.
    /// </summary>
    public sealed record InstallKeptCopy(VolumeSpec Spec, string Copy) : VolumeCommand<IReadOnlyList<string>>;

    /// <summary>Returns the <see cref="VolumeCopy.Lineage"/> of each volume. The node must have their current data.</summary>
    public sealed record GetLineages(IReadOnlyList<string> Names) : NodeCommand<IReadOnlyList<string>>;

    /// <summary>
    /// Makes standby copies follow these lineages, one for each volume. Files of another lineage move to a new volume.
    /// Safe to repeat. Returns a note for the user about each of those.
    /// </summary>
    public sealed record AssignStandby(IReadOnlyList<VolumeSpec> Specs, IReadOnlyList<string> Lineages)
        : VolumeCommand<IReadOnlyList<string>>;

    /// <summary>The target of a sync. It stores the passes, and changes no copy before <see cref="SettleStandby"/>.</summary>
    public sealed record ReceiveStandby(IReadOnlyList<VolumeSpec> Specs, DateTimeOffset SyncedAt, bool IsIncremental)
        : StreamCommand;

    /// <summary>
    /// Completes or drops the last sync of standby copies that belong together. Returns the sync that all of them then
    /// have; null if there is none.
    /// </summary>
    /// <param name="Commit">The sync that was just received for all of them, if any.</param>
    /// <param name="IsForInstall">Also counts copies whose <see cref="InstallStandby"/> has begun.</param>
    public sealed record SettleStandby(
        IReadOnlyList<string> Names,
        DateTimeOffset? Commit = null,
        bool IsForInstall = false
    ) : VolumeCommand<DateTimeOffset?>;

    /// <summary>Returns what settled standby copies lack of their last sync; null unless sending some blocks makes them whole.</summary>
    public sealed record FindStandbyDamage(IReadOnlyList<string> Names) : VolumeCommand<StandbyDamage?>;

    /// <summary>Turns standby copies into stale copies, which can be made current. Safe to repeat. Returns notes for the user.</summary>
    public sealed record InstallStandby(IReadOnlyList<VolumeSpec> Specs, DateTimeOffset SyncedAt)
        : VolumeCommand<IReadOnlyList<string>>;

    /// <summary>Makes a snapshot of each volume. Returns a warning, or null.</summary>
    /// <param name="Names">The names of volumes, and the paths of host folders.</param>
    /// <param name="Parents">The last good snapshot of each volume that has one.</param>
    /// <param name="Options">For <c>restic backup</c>: the time and the tags.</param>
    /// <param name="MaxPause">As for <see cref="SendVolumes"/>.</param>
    public sealed record BackUpVolumes(
        RepositoryAccess Repository,
        IReadOnlyList<string> Names,
        IReadOnlyDictionary<string, string> Parents,
        IReadOnlyList<string> Options,
        TimeSpan? MaxPause,
        DumpCommand? Dump
    ) : VolumeCommand<string?>
    {
        /// <summary>The <see cref="HoldSnapshot"/> whose copies are saved in place of the volumes; null for none.</summary>
        public int? Snapshot { get; init; }

        /// <summary>Fails if the volumes cannot be copied, instead of pausing their containers for an upload.</summary>
        public bool AvoidsLongPause { get; init; }

        /// <summary>Nothing is saved if the volumes are larger, because the storage has no room for them. Null: no limit.</summary>
        public long? MaxBytes { get; init; }
    }

    /// <summary>
    /// Copies volumes at a moment that the manager chooses, and holds the copies. The steps are: copy, catch up, pause,
    /// resume, delete the copies. The worker ends each with a <see cref="VolumeOperationResult"/>, and waits for a byte.
    /// </summary>
    /// <param name="Parents">As for <see cref="BackUpVolumes"/>.</param>
    public sealed record HoldSnapshot(
        int Id,
        IReadOnlyList<string> Names,
        IReadOnlyDictionary<string, string> Parents,
        TimeSpan MaxPause
    ) : StreamCommand
    {
        /// <summary>Starts the next step.</summary>
        public const byte Continue = 1;

        /// <summary>Skips to the last step.</summary>
        public const byte Release = 0;
    }

    /// <summary>
    /// Restores snapshots beside the volumes, stops their tasks, and replaces their data, which it keeps under another
    /// name. Returns notes for the user.
    /// </summary>
    /// <param name="Snapshots">One for each spec.</param>
    /// <param name="Path">Restores only this file or folder, and stops nothing. Null: everything.</param>
    public sealed record RestoreVolumes(
        RepositoryAccess Repository,
        IReadOnlyList<VolumeSpec> Specs,
        IReadOnlyList<string> Snapshots,
        string? Path = null
    ) : VolumeCommand<IReadOnlyList<string>>;

    /// <summary>The manager sends a Gantry binary in blocks; the worker ends with a <see cref="NodeUpgradeResult"/>.</summary>
    public sealed record ReceiveBinary : StreamCommand, IOperationCommand;

    /// <summary>Tests that the received binary runs, and returns its version.</summary>
    /// <param name="Checksum">Its SHA-256, hexadecimal.</param>
    public sealed record CheckBinary(string Checksum) : NodeCommand<string>, IOperationCommand;

    /// <summary>
    /// Takes the next step towards running the received binary. Returns whether it is installed, running and healthy.
    /// </summary>
    /// <param name="TrialTimeout">How long it may take to become healthy.</param>
    public sealed record RunBinary(string Checksum, TimeSpan TrialTimeout) : OperationCommand<bool>;

    /// <summary>Checks that the node can reboot. Returns the ID of the current boot.</summary>
    public sealed record PrepareReboot : OperationCommand<string>;

    /// <summary>Reboots, unless the node has booted since <paramref name="BootId"/>. Succeeds only in that case.</summary>
    public sealed record Reboot(string BootId) : OperationCommand<NoResult>;

    /// <param name="Folder">Absolute, or relative to the node's folder for shared volumes.</param>
    /// <param name="HasData">The folder existed before, so it must not be created again.</param>
    public sealed record CreateExport(string Name, string Folder, string Address, bool HasData)
        : OperationCommand<NoResult>;

    /// <summary>Returns how the node differs from what was provisioned; null if it does not.</summary>
    public sealed record CheckExport(string Name) : OperationCommand<string?>;

    public sealed record RemoveExport(string Name, bool DeletesData) : OperationCommand<NoResult>;

    public sealed record InitSwarm(SwarmMembership Membership, string Address) : OperationCommand<InitializedSwarm>;

    /// <summary>Returns the Swarm node ID.</summary>
    public sealed record JoinSwarm(SwarmMembership Membership, string Address, string Token)
        : OperationCommand<string?>;

    /// <inheritdoc cref="CheckExport"/>
    /// <param name="NodeIds">The Swarm node IDs of all members.</param>
    public sealed record CheckSwarm(SwarmMembership Membership, IReadOnlyList<string> NodeIds)
        : OperationCommand<string?>;

    /// <summary>Does nothing to an engine that is in another Swarm.</summary>
    public sealed record LeaveSwarm(SwarmMembership Membership) : OperationCommand<NoResult>;

    /// <param name="Address">Of the node to remove.</param>
    /// <param name="KeptId">A Swarm node at this address that stays.</param>
    public sealed record RemoveSwarmNode(SwarmMembership Membership, string Address, string? KeptId = null)
        : OperationCommand<NoResult>;

    public sealed record DeploySwarmStack(SwarmMembership Membership, string Stack, Bundle Bundle)
        : OperationCommand<NoResult>;

    /// <summary>On the first server, returns the tokens and the kubeconfig.</summary>
    /// <param name="PublicAddress">Where clients outside the mesh reach the node.</param>
    /// <param name="HasData">K3s ran here before, so it must not start with an empty data folder.</param>
    /// <param name="ServerAddress">The server to join. Null on the first server.</param>
    /// <param name="Tokens">Null on the first server. An agent gets only the join token.</param>
    public sealed record InstallK3s(
        string Cluster,
        K3sRelease Release,
        string NodeName,
        string Address,
        string PublicAddress,
        bool IsServer,
        bool IsHighlyAvailable,
        bool HasData,
        string? ServerAddress = null,
        ResourceCredentials? Tokens = null
    ) : OperationCommand<ResourceCredentials?>;

    /// <inheritdoc cref="CheckExport"/>
    public sealed record CheckK3s(string Cluster) : OperationCommand<string?>;

    public sealed record UninstallK3s(string Cluster, bool DeletesData) : OperationCommand<NoResult>;

    public sealed record RemoveK3sNode(string Cluster, string NodeName) : OperationCommand<NoResult>;

    /// <summary>Returns the engine's JSON of everything that an import reads.</summary>
    public sealed record ReadInventory(ImportSource Source) : OperationCommand<byte[]>
    {
        public override TimeSpan GetTimeout() => DiskTimeout;
    }

    /// <summary>Returns the file. The container must be running.</summary>
    public sealed record ReadContainerFile(string Container, string Path) : OperationCommand<byte[]>;

    /// <summary>Keeps Swarm from deleting the unnamed volumes of these containers with them.</summary>
    public sealed record HoldVolumes(IReadOnlyList<string> Containers) : OperationCommand<NoResult>;

    public sealed record ReleaseVolumes(IReadOnlyList<string> Containers) : OperationCommand<NoResult>;

    /// <summary>Moves the files of unnamed volumes to the volumes that Gantry's tasks mount, without copying.</summary>
    /// <param name="IsReverse">Moves them back.</param>
    /// <param name="IsDryRun">Only checks that no move would replace files.</param>
    public sealed record MoveVolumeFiles(IReadOnlyList<UnnamedVolume> Volumes, bool IsReverse, bool IsDryRun)
        : OperationCommand<NoResult>;

    /// <summary>Fails if the engine no longer has one of these volumes.</summary>
    public sealed record CheckVolumes(IReadOnlyList<string> Names) : OperationCommand<NoResult>;

    /// <summary>Stops services of Swarm or Compose, and keeps their definitions.</summary>
    public sealed record SuspendServices(ImportSource Source, IReadOnlyList<ImportedService> Services)
        : OperationCommand<NoResult>;

    /// <summary>Fails if the definition of a service no longer exists.</summary>
    public sealed record CheckServices(ImportSource Source, IReadOnlyList<ImportedService> Services)
        : OperationCommand<NoResult>;

    /// <summary>Undoes <see cref="SuspendServices"/>.</summary>
    /// <param name="WaitsUntilReady">Also waits for each stage before it starts the next one.</param>
    public sealed record ResumeServices(
        ImportSource Source,
        IReadOnlyList<ImportedService> Services,
        bool WaitsUntilReady
    ) : OperationCommand<NoResult>;

    /// <param name="Labels">Each <c>KEY=VALUE</c>; a container matches if it has any of them.</param>
    public sealed record WaitForContainersToStop(IReadOnlyList<string> Labels) : OperationCommand<NoResult>;
}

/// <summary>A command that returns one value.</summary>
/// <typeparam name="TResult">A type of <see cref="ModelJsonContext"/>.</typeparam>
public abstract record NodeCommand<TResult> : NodeCommand;

/// <summary>A command after which both sides use the stream for data.</summary>
public abstract record StreamCommand : NodeCommand;

/// <summary>A command that takes as long as its data needs. The deadline is that of its operation.</summary>
public abstract record VolumeCommand<TResult> : NodeCommand<TResult>
{
    public override TimeSpan GetTimeout() => Timeout.InfiniteTimeSpan;
}

/// <summary>A command whose standard output is saved in a backup.</summary>
/// <param name="Name">Takes the place of a volume's name.</param>
public sealed record DumpCommand(string Name, string ContainerId, IReadOnlyList<string> Command);

/// <summary>A step of a node operation, safe to repeat. The deadline is that of the operation.</summary>
public abstract record OperationCommand<TResult> : NodeCommand<TResult>, IOperationCommand
{
    public override TimeSpan GetTimeout() => Timeout.InfiniteTimeSpan;
}

/// <summary>A command that a node refuses if it was started with <c>--node-operations refuse</c>.</summary>
public interface IOperationCommand;

/// <summary>The result of a command that only succeeds or fails.</summary>
public sealed record NoResult;

/// <param name="ManagerId">The Swarm node ID of its first manager.</param>
public sealed record InitializedSwarm(string? ManagerId, ResourceCredentials Credentials);
