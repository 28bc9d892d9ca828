using System.Text.Json.Serialization;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;

namespace Gantry.Model.Settings;

/// <summary>The cluster-wide settings: a single record, written at the first start.</summary>
/// <param name="Scheduling">The default strategy for services that specify none.</param>
/// <param name="AddressPool">CIDR from which every node gets its /18.</param>
public sealed record ClusterSettings(
    ClusterId ClusterId,
    DateTimeOffset CreatedAt,
    SchedulingStrategy Scheduling = SchedulingStrategy.Spread,
    string AddressPool = ClusterSettings.DefaultAddressPool
)
{
    public const string DefaultAddressPool = "10.128.0.0/9";

    /// <summary>For a first machine whose own address is in the default pool, as in Google Cloud's default network.</summary>
    public const string AlternativeAddressPool = "10.64.0.0/10";

    private const int MaxRevokedNodes = 100;

    /// <summary>
    /// Certificates are renewed after two thirds, or when a node returns after a longer time.
    /// </summary>
    public static readonly TimeSpan DefaultNodeCertificateLifetime = TimeSpan.FromDays(90);

    /// <summary>
    /// The configured timeouts for unreachable nodes. Null: <see cref="Settings.HeartbeatSettings.Default"/>.
    /// </summary>
    public HeartbeatSettings? ChosenLiveness { get; init; }

    /// <summary>What notifications call the cluster. Null: its ID.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? Name { get; init; }

    public RebalanceMode Rebalance { get; init; } = RebalanceMode.Manual;

    public NodeTrafficEncryptionMode Mesh { get; init; } = NodeTrafficEncryptionMode.WireGuard;

    /// <summary>The largest packet inside the WireGuard mesh, in bytes. Zero: only the paths limit it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int MeshMtu { get; init; }

    /// <summary>
    /// The configured lifetime of node certificates. Null: <see cref="DefaultNodeCertificateLifetime"/>.
    /// </summary>
    public TimeSpan? ChosenNodeCertificateLife { get; init; }

    /// <summary>The bandwidth of all image transfers between nodes together, in Mbit/s. Zero: no limit.</summary>
    public int ImageRateMbits { get; init; }

    /// <summary>The disk space that the cluster's registry may use on each manager, in bytes. Zero: no limit.</summary>
    public long RegistryMaxBytes { get; init; }

    /// <summary>The Docker-in-Docker image that runs builds. Null: <see cref="Sources.ClusterBuild.DefaultBuilderImage"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? BuilderImage { get; init; }

    /// <summary>The memory limit of a build, in bytes. Zero: three quarters of what is free on the builder, and at most half of all.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long BuildMemoryBytes { get; init; }

    /// <summary>Whether root in a container needs the role operator or the allow rule <c>user=root</c>.</summary>
    public bool RunAsNonRoot { get; init; }

    /// <summary>Whether nodes save the secrets and TLS keys that they use, so that they have them after a boot without a manager.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool SecretsOnDisk { get; init; }

    /// <summary>The types that administrators have defined, by name. Null: none.</summary>
    public IReadOnlyList<InstanceType>? Types { get; init; }

    /// <summary>The identities of the nodes that were last removed or replaced. Null: none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public IReadOnlyList<RevokedNode>? RevokedNodes { get; init; }

    /// <summary>Whether the token that the first start has created is no longer accepted.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsAdminTokenRevoked { get; init; }

    /// <summary>The names of the <see cref="Conditions.ClusterRisk"/> objects that are no longer shown. Null: none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public IReadOnlyList<string>? AcceptedRisks { get; init; }

    /// <summary>Null when no CA rotation is in progress.</summary>
    public CaRotation? CaRotation { get; init; }

    /// <summary>Null if the cluster was never restored from a backup.</summary>
    public ClusterRestore? Restore { get; init; }

    /// <summary>Null unless it is a copy of another cluster.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ClusterCopy? Copy { get; init; }

    [JsonIgnore]
    public bool IsPausedCopy => Copy is { IsPaused: true };

    /// <summary>Whether the store may still be older than what runs on the nodes.</summary>
    public bool IsRestoring => Restore is { CompletedAt: null };

    public TimeSpan NodeCertificateLife => ChosenNodeCertificateLife ?? DefaultNodeCertificateLifetime;

    public HeartbeatSettings Liveness => ChosenLiveness ?? HeartbeatSettings.Default;

    public ClusterSettings Revoke(Node node, DateTimeOffset now) =>
        this with
        {
            RevokedNodes =
            [
                .. (RevokedNodes ?? []).Append(new RevokedNode(node.Id, node.KeyHash, now)).TakeLast(MaxRevokedNodes),
            ],
        };
}

/// <summary>
/// A CA rotation in progress: both the old and the new CA are accepted until every node has switched.
/// </summary>
/// <param name="From">Fingerprint of the old CA.</param>
/// <param name="BeganAt">When it was requested.</param>
/// <param name="Actor">Who requested it.</param>
public sealed record CaRotation(string From, DateTimeOffset BeganAt, string Actor)
{
    /// <summary>Fingerprint of the new CA; null until it is created.</summary>
    public string? To { get; init; }

    /// <summary>A user has ended the rotation although some nodes have not switched.</summary>
    public bool IsFinishing { get; init; }

    /// <summary>
    /// Whether a node has switched to the new CA. A server's own worker has no certificate, so it always counts as
    /// switched.
    /// </summary>
    public bool IsFollowedBy(Node node) => node.KeyHash is null || (To is not null && node.Authority == To);

    /// <summary>The nodes that have not switched, by name.</summary>
    public IReadOnlyList<Node> GetPendingNodes(IEnumerable<Node> nodes) =>
        [.. nodes.Where(n => !IsFollowedBy(n)).OrderBy(n => n.Name, StringComparer.Ordinal)];
}
