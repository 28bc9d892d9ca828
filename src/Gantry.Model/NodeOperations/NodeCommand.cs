using System.Text.Json.Serialization;
using Gantry.Model.Importing;
using Gantry.Model.Provisioning;
using Gantry.Model.Stacks;

namespace Gantry.Model.NodeOperations;

/// <summary>
/// What the manager asks a worker to do for an operation. A closed set, so no request can name a program or a shell
/// command. Each is safe to repeat. An address is the node's own address in the mesh.
/// </summary>
[JsonPolymorphic(TypeDiscriminatorPropertyName = "type")]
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
    /// <summary>Checks that the node can reboot. The result's ID is that of the current boot.</summary>
    public sealed record PrepareReboot : NodeCommand;

    /// <summary>Reboots, unless the node has booted since <paramref name="BootId"/>. Succeeds only in that case.</summary>
    public sealed record Reboot(string BootId) : NodeCommand;

    /// <param name="Folder">Absolute, or relative to the node's folder for shared volumes.</param>
    /// <param name="HasData">The folder existed before, so it must not be created again.</param>
    public sealed record CreateExport(string Name, string Folder, string Address, bool HasData) : NodeCommand;

    public sealed record CheckExport(string Name) : NodeCommand;

    public sealed record RemoveExport(string Name, bool DeletesData) : NodeCommand;

    /// <summary>The result has the join token, and the manager's Swarm node ID.</summary>
    public sealed record InitSwarm(SwarmMembership Membership, string Address) : NodeCommand;

    /// <summary>The result has the Swarm node ID.</summary>
    public sealed record JoinSwarm(SwarmMembership Membership, string Address, string Token) : NodeCommand;

    /// <param name="NodeIds">The Swarm node IDs of all members.</param>
    public sealed record CheckSwarm(SwarmMembership Membership, IReadOnlyList<string> NodeIds) : NodeCommand;

    /// <summary>Does nothing to an engine that is in another Swarm.</summary>
    public sealed record LeaveSwarm(SwarmMembership Membership) : NodeCommand;

    /// <param name="Address">Of the node to remove.</param>
    /// <param name="KeptId">A Swarm node at this address that stays.</param>
    public sealed record RemoveSwarmNode(SwarmMembership Membership, string Address, string? KeptId = null)
        : NodeCommand;

    public sealed record DeploySwarmStack(SwarmMembership Membership, string Stack, Bundle Bundle) : NodeCommand;

    /// <summary>On the first server, the result has the tokens and the kubeconfig.</summary>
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
    ) : NodeCommand;

    public sealed record CheckK3s(string Cluster) : NodeCommand;

    public sealed record UninstallK3s(string Cluster, bool DeletesData) : NodeCommand;

    public sealed record RemoveK3sNode(string Cluster, string NodeName) : NodeCommand;

    /// <summary>The result's content is the engine's JSON of everything that an import reads.</summary>
    public sealed record ReadInventory(ImportSource Source) : NodeCommand;

    /// <summary>The result's content is the file. The container must be running.</summary>
    public sealed record ReadContainerFile(string Container, string Path) : NodeCommand;

    /// <summary>Keeps Swarm from deleting the unnamed volumes of these containers with them.</summary>
    public sealed record HoldVolumes(IReadOnlyList<string> Containers) : NodeCommand;

    public sealed record ReleaseVolumes(IReadOnlyList<string> Containers) : NodeCommand;

    /// <summary>Moves the files of unnamed volumes to the volumes that Gantry's tasks mount, without copying.</summary>
    /// <param name="IsReverse">Moves them back.</param>
    /// <param name="IsDryRun">Only checks that no move would replace files.</param>
    public sealed record MoveVolumeFiles(IReadOnlyList<UnnamedVolume> Volumes, bool IsReverse, bool IsDryRun)
        : NodeCommand;

    /// <summary>Fails if the engine no longer has one of these volumes.</summary>
    public sealed record CheckVolumes(IReadOnlyList<string> Names) : NodeCommand;

    /// <summary>Stops services of Swarm or Compose, and keeps their definitions.</summary>
    public sealed record SuspendServices(ImportSource Source, IReadOnlyList<ImportedService> Services) : NodeCommand;

    /// <summary>Fails if the definition of a service no longer exists.</summary>
    public sealed record CheckServices(ImportSource Source, IReadOnlyList<ImportedService> Services) : NodeCommand;

    /// <summary>Undoes <see cref="SuspendServices"/>.</summary>
    /// <param name="WaitsUntilReady">Also waits for each stage before it starts the next one.</param>
    public sealed record ResumeServices(
        ImportSource Source,
        IReadOnlyList<ImportedService> Services,
        bool WaitsUntilReady
    ) : NodeCommand;

    /// <param name="Labels">Each <c>KEY=VALUE</c>; a container matches if it has any of them.</param>
    public sealed record WaitForContainersToStop(IReadOnlyList<string> Labels) : NodeCommand;
}
