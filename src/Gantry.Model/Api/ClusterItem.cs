using System.Text.Json.Serialization;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Settings;

namespace Gantry.Model.Api;

/// <summary>The cluster-wide settings, and how much of the address pool is allocated.</summary>
/// <param name="MostNodes">How many nodes the address pool has room for.</param>
public sealed record ClusterItem(
    string Id,
    SchedulingStrategy Strategy,
    string AddressPool,
    int MostNodes,
    IReadOnlyList<NodeAddressPool> Nodes,
    DateTimeOffset CreatedAt)
{
    public HeartbeatSettings Liveness { get; init => field = value ?? HeartbeatSettings.Default; } = HeartbeatSettings.Default;

    public RebalanceMode Rebalance { get; init; } = RebalanceMode.Manual;

    public NodeTrafficEncryptionMode Mesh { get; init; } = NodeTrafficEncryptionMode.WireGuard;

    /// <summary>Lifetime of a node's certificate; it is renewed after two thirds. Zero when the server is too old to report it.</summary>
    public TimeSpan NodeCertificateLife { get; init; }

    /// <inheritdoc cref="ClusterSettings.ImageRateMbits"/>
    public int ImageRateMbits { get; init; }

    /// <inheritdoc cref="ClusterSettings.RunAsNonRoot"/>
    public bool RunAsNonRoot { get; init; }
}

/// <summary>Body of <c>POST /v1/cluster/update</c>. Null leaves a setting unchanged.</summary>
/// <param name="Strategy">For services that name no strategy of their own.</param>
/// <param name="AddressPool">IPv4 network in CIDR notation, from which every node gets a /18. Existing networks keep their subnets.</param>
/// <param name="HeartbeatEvery">
/// For this and the other timeouts see <see cref="HeartbeatSettings"/>: new values must be consistent with those that are left
/// unchanged.
/// </param>
/// <param name="Rebalance">Whether running tasks are moved to better nodes automatically or on request.</param>
/// <param name="Mesh">How packets between containers on different nodes travel.</param>
/// <param name="NodeCertificateLife">Applies to newly issued certificates, 1 hour to 825 days.</param>
/// <param name="ImageRateMbits">The bandwidth of all image transfers between nodes together, in Mbit/s. Zero: no limit.</param>
/// <param name="RunAsNonRoot">Whether root in a container needs the role operator or an allow rule.</param>
public sealed record ClusterUpdateRequest(
    SchedulingStrategy? Strategy = null,
    string? AddressPool = null,
    TimeSpan? HeartbeatEvery = null,
    TimeSpan? SuspectAfter = null,
    TimeSpan? DownAfter = null,
    TimeSpan? RestartGrace = null,
    RebalanceMode? Rebalance = null,
    TimeSpan? NodeCertificateLife = null,
    NodeTrafficEncryptionMode? Mesh = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] int? ImageRateMbits = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] bool? RunAsNonRoot = null);

/// <summary>A node's part of the address pool. Each network used by its tasks takes one subnet of it.</summary>
/// <param name="Range">CIDR; null when the pool has no part for this node.</param>
/// <param name="Blocked">Subnets that are never allocated, because a foreign network or interface on the node overlaps them.</param>
public sealed record NodeAddressPool(string Node, string? Range, int Used, int Blocked, int Total);

/// <summary>Body of <c>POST /v1/rebalance</c>: how many tasks may move at once, including those already moving.</summary>
/// <param name="Moves">1 to 100.</param>
/// <param name="PerService">1 to 100.</param>
public sealed record RebalanceRequest(int Moves = RebalanceRequest.DefaultMoves, int PerService = RebalanceRequest.DefaultPerService)
{
    public const int DefaultMoves = 5;
    public const int DefaultPerService = 1;
}

/// <summary>The cluster's CA, which nodes and clients use to verify managers, and managers to verify nodes.</summary>
/// <param name="Fingerprint">SHA-256 of the current signing certificate, hexadecimal: contained in join tokens.</param>
/// <param name="Rotation">Null when it is not being replaced.</param>
public sealed record CaItem(string Fingerprint, DateTimeOffset ValidUntil, CaRotationItem? Rotation);

/// <summary>Body of <c>POST /v1/ca/rotate</c>.</summary>
/// <param name="Finish">True: ends the current rotation, even if some nodes have not switched yet. False: starts one.</param>
public sealed record CaRotateRequest(bool Finish = false);

/// <summary>The progress of a CA rotation.</summary>
/// <param name="Before">Fingerprint of the CA that is being replaced but still accepted.</param>
/// <param name="Following">How many nodes use a certificate of the new CA.</param>
/// <param name="Missing">Nodes that do not yet: the rotation ends when there are none.</param>
public sealed record CaRotationItem(
    string Before, DateTimeOffset BeganAt, string Actor, bool IsFinishing, int Following, IReadOnlyList<CaRotationPendingNode> Missing);

/// <summary>A node that does not use a certificate of the new CA yet.</summary>
public sealed record CaRotationPendingNode(NodeId Id, string Name, NodeState State);

/// <summary>Response of <c>GET /v1/system</c>.</summary>
public sealed record ServerStatus(
    string Version,
    string ClusterId,
    string NodeName,
    string Revision,
    DateTimeOffset StartedAt,
    string EngineVersion,
    string StoreBackend,
    IReadOnlyList<ServerSelfCheckResult> Checks);

/// <param name="Problem">What is wrong and what to do; null when the check passes.</param>
public sealed record ServerSelfCheckResult(string Name, string? Problem, string? Detail = null);

/// <summary>Response of <c>GET /ready</c> on the telemetry port.</summary>
public sealed record ReadinessResponse(bool Ready, IReadOnlyList<ServerSelfCheckResult> Checks);
