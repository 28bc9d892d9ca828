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

    /// <summary>Returns the item without nodes.</summary>
    public static ClusterItem FromSettings(ClusterSettings settings, int mostNodes) =>
        new(settings.ClusterId.ToString(), settings.Scheduling, settings.AddressPool, mostNodes, [], settings.CreatedAt)
        {
            Name = settings.Name,
            Liveness = settings.Liveness,
            Rebalance = settings.Rebalance,
            Mesh = settings.Mesh,
            MeshMtu = settings.MeshMtu,
            NodeCertificateLife = settings.NodeCertificateLife,
            ImageRateMbits = settings.ImageRateMbits,
            RegistryMaxBytes = settings.RegistryMaxBytes,
            BuilderImage = settings.BuilderImage,
            BuildMemoryBytes = settings.BuildMemoryBytes,
            RunAsNonRoot = settings.RunAsNonRoot,
            SecretsOnDisk = settings.SecretsOnDisk,
            Types = settings.Types,
        };
}

/// <summary>A node's part of the address pool. Each network used by its tasks takes one subnet of it.</summary>
/// <param name="Range">CIDR; null when the pool has no part for this node.</param>
/// <param name="Blocked">
/// Subnets that are never allocated, because a foreign network or interface on the node overlaps them.
/// </param>
public sealed record NodeAddressPool(string Node, string? Range, int Used, int Blocked, int Total);

/// <summary>Body of <c>POST /v1/cluster/update</c>. Null leaves a setting unchanged.</summary>
/// <param name="Strategy">For services that name no strategy of their own.</param>
/// <param name="AddressPool">
/// IPv4 network in CIDR notation, from which every node gets a /18. Refused while networks use the current pool.
/// </param>
/// <param name="HeartbeatEvery">
/// For this and the other timeouts see <see cref="HeartbeatSettings"/>: new values must be consistent with those that
/// are left unchanged.
/// </param>
/// <param name="Rebalance">Whether running tasks are moved to better nodes automatically or on request.</param>
/// <param name="Mesh">How packets between containers on different nodes travel.</param>
/// <param name="NodeCertificateLife">Applies to newly issued certificates, 1 hour to 825 days.</param>
/// <param name="ImageRateMbits">
/// The bandwidth of all image transfers between nodes together, in Mbit/s. Zero: no limit.
/// </param>
/// <param name="RunAsNonRoot">Whether root in a container needs the role operator or an allow rule.</param>
/// <param name="TypeAdd">Defines or replaces types. Existing services keep their amounts.</param>
/// <param name="RegistryMaxBytes">The disk space that the cluster's registry may use on each manager. Zero: no limit.</param>
/// <param name="Name">What notifications call the cluster.</param>
/// <param name="SecretsOnDisk">Whether nodes save the secrets and TLS keys that they use.</param>
/// <param name="MeshMtu">The largest packet inside the WireGuard mesh, 1024 to 1420 bytes. Zero: only the paths limit it.</param>
/// <param name="BuilderImage">The Docker-in-Docker image that runs builds. Empty restores the default.</param>
/// <param name="BuildMemoryBytes">The memory limit of a build, at least 128 MiB. Zero: by the free memory of the builder.</param>
/// <param name="AcceptRisks">The risks that the status no longer shows: <c>local-backups</c>, <c>no-alerts</c>.</param>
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
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] bool? RunAsNonRoot = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] IReadOnlyList<InstanceType>? TypeAdd = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] IReadOnlyList<string>? TypeRemove = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] long? RegistryMaxBytes = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Name = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] bool? SecretsOnDisk = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] int? MeshMtu = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? BuilderImage = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] long? BuildMemoryBytes = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] IReadOnlyList<string>? AcceptRisks = null
);
