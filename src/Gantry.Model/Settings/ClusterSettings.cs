using System.Globalization;
using System.Text.Json.Serialization;
using Gantry.Model.Ids;
using Gantry.Model.Json;
using Gantry.Model.Nodes;
using Gantry.Model.Services;

namespace Gantry.Model.Settings;

/// <summary>The cluster-wide settings: a single record, written at the first start.</summary>
/// <param name="Scheduling">For services that name no strategy of their own.</param>
/// <param name="AddressPool">CIDR from which every node gets its /18.</param>
public sealed record ClusterSettings(
    ClusterId ClusterId,
    DateTimeOffset CreatedAt,
    SchedulingStrategy Scheduling = SchedulingStrategy.Spread,
    string AddressPool = ClusterSettings.DefaultAddressPool)
{
    public const string DefaultAddressPool = "10.128.0.0/9";

    /// <summary>Certificates are renewed after two thirds: a node may be offline for 30 days and still reconnect on its own.</summary>
    public static readonly TimeSpan DefaultNodeCertificateLife = TimeSpan.FromDays(90);

    /// <summary>The configured timeouts for unreachable nodes. Null: <see cref="Settings.HeartbeatSettings.Default"/>.</summary>
    public HeartbeatSettings? ChosenLiveness { get; init; }

    public RebalanceMode Rebalance { get; init; } = RebalanceMode.Manual;

    public NodeTrafficEncryptionMode Mesh { get; init; } = NodeTrafficEncryptionMode.WireGuard;

    /// <summary>The configured lifetime of node certificates. Null: <see cref="DefaultNodeCertificateLife"/>.</summary>
    public TimeSpan? ChosenNodeCertificateLife { get; init; }

    /// <summary>The bandwidth of all image transfers between nodes together, in Mbit/s. Zero: no limit.</summary>
    public int ImageRateMbits { get; init; }

    /// <summary>Whether root in a container needs the role operator or the allow rule <c>user=root</c>.</summary>
    public bool RunAsNonRoot { get; init; }

    /// <summary>Null when no CA rotation is in progress.</summary>
    public CaRotation? CaRotation { get; init; }

    public TimeSpan NodeCertificateLife => ChosenNodeCertificateLife ?? DefaultNodeCertificateLife;

    public HeartbeatSettings Liveness => ChosenLiveness ?? HeartbeatSettings.Default;
}

/// <summary>A CA rotation in progress: both the old and the new CA are accepted until every node has switched.</summary>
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
    public IReadOnlyList<Node> Missing(IEnumerable<Node> nodes) => [.. nodes.Where(n => !IsFollowedBy(n)).OrderBy(n => n.Name, StringComparer.Ordinal)];
}

/// <summary>The timeouts for detecting unreachable nodes, measured on the leader's monotonic clock.</summary>
/// <param name="HeartbeatEvery">Interval between heartbeats; 100 ms to 1 min.</param>
/// <param name="SuspectAfter">After this time without a heartbeat, other replicas take a node's new traffic; at least two heartbeats.</param>
/// <param name="DownAfter">
/// After this time without a heartbeat, a node's tasks are replaced elsewhere; more than
/// <paramref name="SuspectAfter"/>, at most 1 day.
/// </param>
/// <param name="RestartGrace">
/// Longer timeout for all nodes after a manager starts, because it has not received any heartbeats yet;
/// <paramref name="DownAfter"/> to 1 day.
/// </param>
public sealed record HeartbeatSettings(TimeSpan HeartbeatEvery, TimeSpan SuspectAfter, TimeSpan DownAfter, TimeSpan RestartGrace)
{
    public static readonly HeartbeatSettings Default =
        new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(3), TimeSpan.FromSeconds(8), TimeSpan.FromSeconds(15));

    private static readonly TimeSpan LeastHeartbeat = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MostHeartbeat = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan MostPatience = TimeSpan.FromDays(1);

    /// <returns>What is invalid, in one sentence for people; null when everything is valid.</returns>
    public string? Refusal()
    {
        if (HeartbeatEvery < LeastHeartbeat || HeartbeatEvery > MostHeartbeat)
            return $"The heartbeat interval must be from 100 ms to 1 min, not {Text(HeartbeatEvery)}.";
        if (SuspectAfter < 2 * HeartbeatEvery)
            return $"--suspect-after must be at least two heartbeat intervals ({Text(2 * HeartbeatEvery)}), not {Text(SuspectAfter)}.";
        if (DownAfter <= SuspectAfter || DownAfter > MostPatience)
            return $"--down-after must be longer than --suspect-after ({Text(SuspectAfter)}) and at most one day, not {Text(DownAfter)}.";
        return RestartGrace < DownAfter || RestartGrace > MostPatience
            ? $"--restart-grace must be at least as long as --down-after ({Text(DownAfter)}) and at most one day, not {Text(RestartGrace)}."
            : null;
    }

    public override string ToString() =>
        $"heartbeat interval {Text(HeartbeatEvery)}, suspected after {Text(SuspectAfter)}, down after {Text(DownAfter)}, grace period after a manager restart {Text(RestartGrace)}";

    private static string Text(TimeSpan span) => span < TimeSpan.FromSeconds(1)
        ? string.Create(CultureInfo.InvariantCulture, $"{span.TotalMilliseconds:0.###} ms")
        : string.Create(CultureInfo.InvariantCulture, $"{span.TotalSeconds:0.###} s");
}

/// <summary>Whether running tasks are moved to better nodes automatically or on request.</summary>
[JsonConverter(typeof(TolerantEnumConverter<RebalanceMode>))]
public enum RebalanceMode
{
    Unrecognized = -1,

    /// <summary>Only on request, with <c>gantry rebalance</c>.</summary>
    Manual,

    /// <summary>Automatically by the manager, a few tasks at a time, while nothing else is in progress.</summary>
    Auto,
}

/// <summary>How packets between containers on different nodes travel.</summary>
[JsonConverter(typeof(TolerantEnumConverter<NodeTrafficEncryptionMode>))]
public enum NodeTrafficEncryptionMode
{
    Unrecognized = -1,

    /// <summary>Encrypted, over any network between the nodes.</summary>
    WireGuard,

    /// <summary>Unencrypted. All nodes must be on one trusted network, without a router in between.</summary>
    Off,
}
