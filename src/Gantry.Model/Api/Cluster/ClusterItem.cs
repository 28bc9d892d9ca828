using System.Text.Json.Serialization;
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
    DateTimeOffset CreatedAt
)
{
    public HeartbeatSettings Liveness
    {
        get;
        init => field = value ?? HeartbeatSettings.Default;
    } = HeartbeatSettings.Default;

    public RebalanceMode Rebalance { get; init; } = RebalanceMode.Manual;

    public NodeTrafficEncryptionMode Mesh { get; init; } = NodeTrafficEncryptionMode.WireGuard;

    /// <summary>The largest packet inside the WireGuard mesh, in bytes. Zero: only the paths limit it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int MeshMtu { get; init; }

    /// <summary>
    /// Lifetime of a node's certificate; it is renewed after two thirds.
    /// </summary>
    public TimeSpan NodeCertificateLife { get; init; }

    /// <inheritdoc cref="ClusterSettings.ImageRateMbits"/>
    public int ImageRateMbits { get; init; }

    /// <inheritdoc cref="ClusterSettings.RegistryMaxBytes"/>
    public long RegistryMaxBytes { get; init; }

    /// <inheritdoc cref="ClusterSettings.BuilderImage"/>
    public string? BuilderImage { get; init; }

    /// <inheritdoc cref="ClusterSettings.BuildMemoryBytes"/>
    public long BuildMemoryBytes { get; init; }

    /// <inheritdoc cref="ClusterSettings.RunAsNonRoot"/>
    public bool RunAsNonRoot { get; init; }

    /// <inheritdoc cref="ClusterSettings.SecretsOnDisk"/>
    public bool SecretsOnDisk { get; init; }

    /// <summary>The full names of the services that lack a secret or a TLS key after a boot without a manager. Null: none.</summary>
    public IReadOnlyList<string>? NeedSecretsAtBoot { get; init; }

    /// <inheritdoc cref="ClusterSettings.Name"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? Name { get; init; }

    /// <inheritdoc cref="ClusterSettings.Types"/>
    public IReadOnlyList<InstanceType>? Types { get; init; }
}

/// <summary>A node's part of the address pool. Each network used by its tasks takes one subnet of it.</summary>
/// <param name="Range">CIDR; null when the pool has no part for this node.</param>
/// <param name="Blocked">
/// Subnets that are never allocated, because a foreign network or interface on the node overlaps them.
/// </param>
public sealed record NodeAddressPool(string Node, string? Range, int Used, int Blocked, int Total);

/// <summary>The cluster's CA, which nodes and clients use to verify managers, and managers to verify nodes.</summary>
/// <param name="Fingerprint">SHA-256 of the current signing certificate, hexadecimal: contained in join tokens.</param>
/// <param name="Rotation">Null when it is not being replaced.</param>
public sealed record CaItem(string Fingerprint, DateTimeOffset ValidUntil, CaRotationItem? Rotation);

/// <summary>The progress of a CA rotation.</summary>
/// <param name="Before">Fingerprint of the CA that is being replaced but still accepted.</param>
/// <param name="Following">How many nodes use a certificate of the new CA.</param>
/// <param name="Missing">Nodes that do not yet: the rotation ends when there are none.</param>
public sealed record CaRotationItem(
    string Before,
    DateTimeOffset BeganAt,
    string Actor,
    bool IsFinishing,
    int Following,
    IReadOnlyList<CaRotationPendingNode> Missing
);

/// <summary>Response of <c>GET /ready</c> on the telemetry port.</summary>
public sealed record ReadinessResponse(bool Ready, IReadOnlyList<ServerSelfCheckResult> Checks);
