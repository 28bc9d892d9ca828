using System.Text.Json.Serialization;
using Gantry.Model.Services;
using Gantry.Model.Settings;

namespace Gantry.Model.Api;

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
