using Gantry.Model.Networks;
using Gantry.Model.Services;
using Gantry.Model.Settings;
using Gantry.Model.Sources;

namespace Gantry.Model.Api;

/// <summary>
/// The settings of the cluster. The options of <c>gantry cluster update</c>, the checks, the event of a change and the
/// output of <c>gantry cluster inspect</c> come from these rows.
/// </summary>
public static class ClusterSettingTable
{
    private const long MinBuildMemoryBytes = 128 << 20;
    private const int MaxImageLength = 500;

    private static readonly TimeSpan MinLifetime = TimeSpan.FromHours(1);

    /// <summary>The longest lifetime that browsers and operating systems accept for a certificate that is renewed.</summary>
    private static readonly TimeSpan MaxLifetime = TimeSpan.FromDays(825);

    public static IReadOnlyList<ClusterSetting> All { get; } =
    [
        new ClusterSetting<string>("--name", "NAME", "Name of the cluster in notifications (default: its ID)")
        {
            Request = (request, value) => request with { Name = value },
            Apply = (settings, request) => settings with { Name = request.Name ?? settings.Name },

            Describe = cluster => cluster.Name is { } name ? $"name {name}" : null,
            UnsetText = "no name",
        },
        new ClusterSetting<string>(
            "--strategy",
            "WHICH",
            "Scheduling strategy for services that do not set one: spread (evenly over the nodes), binpack (fill one node before the next), roundrobin (nodes in turn) or epvm (lowest combined cost of CPU and memory)"
        )
        {
            Request = (request, value) => request with { Strategy = SchedulingStrategyNames.All[value] },
            Choices = ["spread", "binpack", "roundrobin", "epvm"],
            Apply = (settings, request) => settings with { Scheduling = request.Strategy ?? settings.Scheduling },
            Check = settings =>
                settings.Scheduling is SchedulingStrategy.Unrecognized
                    ? "The strategy must be spread, binpack, roundrobin or epvm."
                    : null,
            Describe = cluster => $"strategy {Format(cluster.Strategy)}",
        },
        new ClusterSetting<string>(
            "--address-pool",
            "CIDR",
            "IPv4 address pool for container networks. Each node gets a /18 subnet from it. Refused while networks use the current pool"
        )
        {
            Request = (request, value) => request with { AddressPool = value },
            Apply = (settings, request) => settings with { AddressPool = request.AddressPool ?? settings.AddressPool },
            Describe = cluster => $"address pool {cluster.AddressPool}, room for {cluster.MostNodes} nodes",
        },
        // The four timeouts limit each other, so the first row applies, checks and describes all of them.
        new ClusterSetting<TimeSpan>(
            "--heartbeat",
            "DURATION",
            "Interval between worker heartbeats, 100ms to 1m (default 1s)"
        )
        {
            Request = (request, value) => request with { HeartbeatEvery = value },
            Apply = ApplyTimeouts,
            Check = settings => settings.Liveness.Validate(),
            Describe = cluster => $"nodes: {cluster.Liveness}",
        },
        new ClusterSetting<TimeSpan>(
            "--suspect-after",
            "DURATION",
            "Stop sending new traffic to a node after this time without a heartbeat; at least two heartbeat intervals (default 3s)"
        )
        {
            Request = (request, value) => request with { SuspectAfter = value },
        },
        new ClusterSetting<TimeSpan>(
            "--down-after",
            "DURATION",
            "Replace the tasks of a node after this time without a heartbeat (default 8s)"
        )
        {
            Request = (request, value) => request with { DownAfter = value },
        },
        new ClusterSetting<TimeSpan>(
            "--restart-grace",
            "DURATION",
            "Time for nodes to reconnect after a manager restart before their tasks are replaced (default 15s)"
        )
        {
            Request = (request, value) => request with { RestartGrace = value },
        },
        new ClusterSetting<string>(
            "--rebalance",
            "WHO",
            "When to move running tasks to less busy nodes. manual (default): only with 'gantry rebalance'; auto: also automatically, a few at a time, while the cluster is stable"
        )
        {
            Request = (request, value) =>
                request with
                {
                    Rebalance = Enum.Parse<RebalanceMode>(value, ignoreCase: true),
                },
            Choices = ["manual", "auto"],
            Apply = (settings, request) => settings with { Rebalance = request.Rebalance ?? settings.Rebalance },
            Check = settings =>
                settings.Rebalance is RebalanceMode.Unrecognized
                    ? "The rebalancing mode must be manual or auto."
                    : null,
            Describe = cluster => $"rebalance {Format(cluster.Rebalance)}",
        },
        new ClusterSetting<string>(
            "--mesh",
            "HOW",
            "wireguard (default): encrypt traffic between containers on different nodes; off: do not encrypt it. Only use off if all nodes are in the same trusted network"
        )
        {
            Request = (request, value) =>
                request with
                {
                    Mesh = Enum.Parse<NodeTrafficEncryptionMode>(value, ignoreCase: true),
                },
            Choices = ["wireguard", "off"],
            Apply = (settings, request) => settings with { Mesh = request.Mesh ?? settings.Mesh },
            Check = settings =>
                settings.Mesh is NodeTrafficEncryptionMode.Unrecognized ? "The mesh must be wireguard or off." : null,
            Describe = cluster => $"mesh {Format(cluster.Mesh)}",
        },
        new ClusterSetting<int>(
            "--mesh-mtu",
            "BYTES",
            "Limit the size of packets inside the WireGuard mesh, 1024 to 1420 (default 0: use the largest size that passes)"
        )
        {
            Request = (request, value) => request with { MeshMtu = value },
            Apply = (settings, request) => settings with { MeshMtu = request.MeshMtu ?? settings.MeshMtu },
            Check = CheckMeshMtu,
            Describe = cluster => cluster.MeshMtu > 0 ? $"mesh MTU at most {cluster.MeshMtu}" : null,
            UnsetText = "no limit for the mesh MTU",
        },
        new ClusterSetting<TimeSpan>(
            "--node-certificate-life",
            "DURATION",
            "Validity of new node certificates, 1h to 825d (default 90d). They are renewed after two thirds of this time"
        )
        {
            Request = (request, value) => request with { NodeCertificateLife = value },
            Apply = (settings, request) =>
                settings with
                {
                    ChosenNodeCertificateLife = request.NodeCertificateLife ?? settings.ChosenNodeCertificateLife,
                },
            Check = settings =>
                settings.NodeCertificateLife < MinLifetime || settings.NodeCertificateLife > MaxLifetime
                    ? "The lifetime of node certificates must be from 1 hour to 825 days."
                    : null,
            Describe = cluster =>
                FormattableString.Invariant(
                    $"node certificates valid for {cluster.NodeCertificateLife.TotalDays:0.##} days"
                ),
        },
        new ClusterSetting<int>(
            "--image-rate",
            "MBITS",
            "Limit the bandwidth of all image transfers between nodes together, in Mbit/s (default 0: no limit). Also applies to transfers in progress"
        )
        {
            Request = (request, value) => request with { ImageRateMbits = value },
            Apply = (settings, request) =>
                settings with
                {
                    ImageRateMbits = request.ImageRateMbits ?? settings.ImageRateMbits,
                },
            Check = settings =>
                settings.ImageRateMbits < 0
                    ? "The image transfer rate must be a number of Mbit/s, or 0 for no limit."
                    : null,
            Describe = cluster =>
                cluster.ImageRateMbits > 0 ? $"image transfers at most {cluster.ImageRateMbits} Mbit/s" : null,
            UnsetText = "no limit for image transfers",
        },
        new ClusterSetting<long>(
            "--registry-size",
            "SIZE",
            "Limit the disk space of the cluster's registry on each manager, for example 50g (default 0: no limit)"
        )
        {
            Request = (request, value) => request with { RegistryMaxBytes = value },
            Apply = (settings, request) =>
                settings with
                {
                    RegistryMaxBytes = request.RegistryMaxBytes ?? settings.RegistryMaxBytes,
                },
            Check = settings =>
                settings.RegistryMaxBytes < 0
                    ? "The size of the registry must be a number of bytes, or 0 for no limit."
                    : null,
            Describe = cluster => FormatSize("registry size at most", cluster.RegistryMaxBytes),
            UnsetText = "no size limit for the registry",
        },
        new ClusterSetting<string>(
            "--builder-image",
            "IMAGE",
            $"Docker-in-Docker image that builds the commits of git sources (default {ClusterBuild.DefaultBuilderImage})"
        )
        {
            Request = (request, value) => request with { BuilderImage = value },
            Apply = (settings, request) =>
                settings with
                {
                    BuilderImage = request.BuilderImage is "" ? null : request.BuilderImage ?? settings.BuilderImage,
                },
            Check = CheckBuilderImage,
            Describe = cluster => cluster.BuilderImage is { } image ? $"builder image {image}" : null,
            UnsetText = $"builder image {ClusterBuild.DefaultBuilderImage}",
        },
        new ClusterSetting<long>(
            "--build-memory",
            "SIZE",
            "Memory limit of such a build, for example 4g (default 0: three quarters of what is free on the node, and at most half of all)"
        )
        {
            Request = (request, value) => request with { BuildMemoryBytes = value },
            Apply = (settings, request) =>
                settings with
                {
                    BuildMemoryBytes = request.BuildMemoryBytes ?? settings.BuildMemoryBytes,
                },
            Check = settings =>
                settings.BuildMemoryBytes is 0 or >= MinBuildMemoryBytes
                    ? null
                    : $"The memory of a build must be at least {ByteSizeFormatter.Format(MinBuildMemoryBytes)}, or 0 for the default.",
            Describe = cluster => FormatSize("build memory", cluster.BuildMemoryBytes),
            UnsetText = "the default memory for builds",
        },
        new ClusterSetting<bool>(
            "--run-as-non-root",
            ValueName: null,
            "Require the role operator or an allow rule to run containers and commands as root (default false). Deployers must set a numeric user and no-new-privileges"
        )
        {
            Request = (request, value) => request with { RunAsNonRoot = value },
            Apply = (settings, request) =>
                settings with
                {
                    RunAsNonRoot = request.RunAsNonRoot ?? settings.RunAsNonRoot,
                },
            Describe = cluster => cluster.RunAsNonRoot ? "run as non-root required" : null,
            UnsetText = "run as non-root not required",
        },
        new ClusterSetting<bool>(
            "--secrets-on-disk",
            ValueName: null,
            "Let nodes save the secrets and TLS keys that they use, unencrypted, so that they can serve after a boot without a manager (default false)"
        )
        {
            Request = (request, value) => request with { SecretsOnDisk = value },
            Apply = (settings, request) =>
                settings with
                {
                    SecretsOnDisk = request.SecretsOnDisk ?? settings.SecretsOnDisk,
                },
            Describe = cluster => cluster.SecretsOnDisk ? "secrets on disk allowed" : null,
            UnsetText = "secrets on disk not allowed",
        },
        // The manager applies the lists, and names their entries one by one.
        new ClusterSetting<InstanceType[]>(
            "--type-add",
            "NAME=CPUS,MEMORY",
            "Define a type for 'gantry service create --type', for example db=2,8g"
        )
        {
            Request = (request, value) => request with { TypeAdd = value },
        },
        new ClusterSetting<string[]>("--type-rm", "NAME", "Remove a type")
        {
            Request = (request, value) => request with { TypeRemove = value },
        },
        new ClusterSetting<string[]>(
            "--accept",
            "RISK",
            "Stop showing a risk in the status: local-backups or no-alerts; can be repeated"
        )
        {
            Request = (request, value) => request with { AcceptRisks = value },
        },
    ];

    private static ClusterSettings ApplyTimeouts(ClusterSettings settings, ClusterUpdateRequest request)
    {
        var before = settings.Liveness;
        var leastGrace = request.DownAfter > before.RestartGrace ? request.DownAfter.Value : before.RestartGrace;
        var after = new HeartbeatSettings(
            request.HeartbeatEvery ?? before.HeartbeatEvery,
            request.SuspectAfter ?? before.SuspectAfter,
            request.DownAfter ?? before.DownAfter,
            request.RestartGrace ?? leastGrace
        );
        return after == before ? settings : settings with { ChosenLiveness = after };
    }

    private static string? CheckMeshMtu(ClusterSettings settings)
    {
        if (settings.MeshMtu is not (0 or (>= MeshMtuLimits.Min and <= MeshMtuLimits.Max)))
            return $"The MTU of the mesh must be from {MeshMtuLimits.Min} to {MeshMtuLimits.Max} bytes, or 0 to only detect it.";
        return settings is { Mesh: NodeTrafficEncryptionMode.Off, MeshMtu: > 0 }
            ? "The MTU of the mesh has no effect while the mesh is off. Use --mesh-mtu 0, and set the MTU of the nodes' own interfaces."
            : null;
    }

    private static string? CheckBuilderImage(ClusterSettings settings) =>
        settings.BuilderImage is { } image
        && (image.Length > MaxImageLength || image.AsSpan().ContainsAnyExceptInRange('!', '~'))
            ? $"The builder image must be a name such as {ClusterBuild.DefaultBuilderImage}."
            : null;

    private static string Format<T>(T choice)
        where T : struct, Enum => choice.ToString().ToLowerInvariant();

    private static string? FormatSize(string label, long bytes) =>
        bytes > 0 ? $"{label} {ByteSizeFormatter.Format(bytes)}" : null;
}
