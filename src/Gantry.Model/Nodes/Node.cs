using System.Collections.ObjectModel;
using System.Text.Json.Serialization;
using Gantry.Model.Ids;
using Gantry.Model.Networks;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Model.Volumes;

namespace Gantry.Model.Nodes;

/// <summary>A machine with an engine. Its identity is the key in its data folder, never its hostname.</summary>
/// <param name="Name">Unique: the hostname, with a number appended if the name was taken.</param>
/// <param name="State">Observed, like <paramref name="Facts"/>; the manager sets everything else.</param>
/// <param name="Index">Which /18 of the address pool belongs to the node.</param>
public sealed record Node(
    NodeId Id,
    string Name,
    NodeState State,
    NodeAvailability Availability,
    string Address,
    ReportedNodeProperties Facts,
    int Index,
    DateTimeOffset CreatedAt
)
{
    /// <summary>Whether the node's process also runs a manager that can lead.</summary>
    public bool IsManager { get; init; }

    /// <summary>It was started with <c>--no-worker</c>, so its state stays unknown and it has no containers.</summary>
    public bool HasNoWorker { get; init; }

    /// <summary>The version of Gantry that it runs. Null until it has connected.</summary>
    public string? Version { get; init; }

    /// <summary>A random value that changes at each start of its worker. Null until the worker has sent one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? WorkerProcess { get; init; }

    public IReadOnlyDictionary<string, string> Labels
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>Whether its drain also stops the tasks whose replacement waits for another service.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsDrainForced { get; init; }

    /// <summary>How many tasks may use each of its GPUs at the same time. Null: one.</summary>
    public int? GpuSharing { get; init; }

    public NodeResourceUsage Usage
    {
        get;
        init => field = value ?? NodeResourceUsage.None;
    } = NodeResourceUsage.None;

    /// <summary>
    /// Subnets of foreign networks on its engine, CIDR, for example of another cluster or of compose. Never allocated
    /// to ours.
    /// </summary>
    public IReadOnlyList<string> ForeignRanges
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>
    /// Named volumes on its engine that Gantry did not create: used where a file names them, never removed.
    /// </summary>
    public IReadOnlyList<string> ForeignVolumes
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Subnets that it was assigned but cannot use, as reported by its worker.</summary>
    public IReadOnlyList<SubnetConflict> RefusedRanges
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Published ports that it leaves to local processes, as reported by its worker.</summary>
    public IReadOnlyList<ConflictingPort> HeldPorts
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>What its worker last reported as not working.</summary>
    public IReadOnlyList<NodeProblem> Problems
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Since when it has had <see cref="HeldPorts"/>; null if it has none.</summary>
    public DateTimeOffset? PortsHeldSince { get; init; }

    /// <summary>Since when the disk has been nearly full; null if it is not.</summary>
    public DateTimeOffset? DiskFillingSince { get; init; }

    /// <summary>
    /// The cluster's networks as they exist on its engine, with their subnets and the labels from the file. Null: not
    /// reported yet.
    /// </summary>
    public IReadOnlyList<NetworkSpec>? MadeNetworks { get; init; }

    /// <summary>
    /// The cluster's volumes as they exist on its engine, and the foreign ones that it uses. Null: not reported yet.
    /// </summary>
    public IReadOnlyList<VolumeSpec>? MadeVolumes { get; init; }

    /// <summary>
    /// The generation and state of its local volumes. A volume that Gantry has never used is not listed.
    /// </summary>
    public IReadOnlyList<VolumeCopy> VolumeCopies
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>
    /// Null: it cannot encrypt traffic to other nodes, because WireGuard is missing.
    /// </summary>
    public WireGuardIdentity? Mesh { get; init; }

    /// <summary>When its worker last repaired packet rules that another process had changed. Null: never.</summary>
    public DateTimeOffset? RulesRepairedAt { get; init; }

    /// <summary>Set only while the cluster is being restored, once its worker has reported.</summary>
    public NodeInventory? Inventory { get; init; }

    public DateTimeOffset? StateSince { get; init; }

    /// <summary>Why its engine does not respond, as reported by its worker; null while it does.</summary>
    public string? EngineProblem { get; init; }

    /// <summary>
    /// Its worker started while the engine was down, usually after a reboot: it is unknown which of its containers are
    /// running.
    /// </summary>
    public bool HasUnseenTasks { get; init; }

    /// <summary>
    /// SHA-256 of its public key, hexadecimal: the key in its data folder identifies the node. Null for a server's own
    /// worker.
    /// </summary>
    public string? KeyHash { get; init; }

    /// <summary>
    /// Fingerprint of the CA that issued the last certificate it used. Null for a server's own worker, and until it
    /// first connects.
    /// </summary>
    public string? Authority { get; init; }

    /// <summary>
    /// The token that it last joined with: if the same machine repeats the request with it, it gets the same answer.
    /// </summary>
    public JoinTokenId? JoinedWith { get; init; }

    /// <summary>
    /// When it was lost within the last minutes: after each loss, a flapping node waits longer for new tasks.
    /// </summary>
    public IReadOnlyList<DateTimeOffset> Losses
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>
    /// The node gets no new tasks before this time, because it was lost repeatedly. Null: no restriction.
    /// </summary>
    public DateTimeOffset? SettledAt { get; init; }

    /// <summary>The disk of its engine is too full for another image.</summary>
    public bool IsDiskFull { get; init; }

    /// <summary>The folders that removed services have written to, oldest first.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public IReadOnlyList<RetainedHostFolder>? RetainedFolders { get; init; }

    /// <summary>The removed services that have left data here, oldest first.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public IReadOnlyList<RemovedService>? RemovedServices { get; init; }

    /// <summary>It is suspected, and not marked as down, because most nodes are silent at the same time.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsHeldBack { get; init; }

    /// <summary>The names of the ready nodes that it cannot reach through the mesh. Null: none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public IReadOnlyList<string>? SilentPeers { get; init; }

    /// <summary>Since when its network has not worked while that of another node did. Null: it is not avoided for that.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public DateTimeOffset? IsolatedSince { get; init; }

    /// <summary>The copies of this node that stay out until a user lets the cluster forget them. Null: none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public IReadOnlyList<RefusedClone>? Clones { get; init; }

    /// <summary>Why it is not ready, for display.</summary>
    public string? Problem { get; init; }

    /// <summary>It is reachable, and neither flapping nor isolated.</summary>
    public bool IsSteady => State == NodeState.Ready && SettledAt is null && IsolatedSince is null;

    public bool TakesTasks => IsSteady && Availability == NodeAvailability.Active;

    /// <summary>
    /// Whether the status of its task is current. After a reboot, a node is ready before it has inspected its containers.
    /// </summary>
    public bool HasConfirmed(ServiceTask task) =>
        State == NodeState.Ready && task.ReportedBy == WorkerProcess && !task.Observed.HasExited;

    /// <param name="type">A <see cref="NodeProblemType"/>.</param>
    public NodeProblem? FindProblem(string type) =>
        Problems.Count == 0 ? null : Problems.FirstOrDefault(problem => problem.Type == type);

    public Node WithoutWorker() => this with { HasNoWorker = true, Problem = "runs no tasks (--no-worker)" };
}

/// <summary>
/// The information that peers need to exchange WireGuard packets with a node. The private key never leaves it.
/// </summary>
/// <param name="PublicKey">Base64.</param>
/// <param name="Port">UDP.</param>
public sealed record WireGuardIdentity(string PublicKey, int Port);
