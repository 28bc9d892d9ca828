using System.Globalization;

namespace Gantry.Model.Settings;

/// <summary>The timeouts for detecting unreachable nodes, measured on the leader's monotonic clock.</summary>
/// <param name="HeartbeatEvery">Interval between heartbeats; 100 ms to 1 min.</param>
/// <param name="SuspectAfter">
/// After this time without a heartbeat, other replicas take a node's new traffic; at least two heartbeats.
/// </param>
/// <param name="DownAfter">
/// After this time without a heartbeat, a node's tasks are replaced elsewhere; more than
/// <paramref name="SuspectAfter"/>, at most 1 day.
/// </param>
/// <param name="RestartGrace">
/// Longer timeout for all nodes after a manager starts, because it has not received any heartbeats yet;
/// <paramref name="DownAfter"/> to 1 day.
/// </param>
public sealed record HeartbeatSettings(
    TimeSpan HeartbeatEvery,
    TimeSpan SuspectAfter,
    TimeSpan DownAfter,
    TimeSpan RestartGrace
)
{
    public static readonly HeartbeatSettings Default = new(
        TimeSpan.FromSeconds(1),
        TimeSpan.FromSeconds(3),
        TimeSpan.FromSeconds(8),
        TimeSpan.FromSeconds(15)
    );

    private static readonly TimeSpan MinHeartbeatInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxHeartbeatInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan MaxTimeout = TimeSpan.FromDays(1);

    /// <returns>What is invalid, in one sentence for display; null when everything is valid.</returns>
    public string? Validate()
    {
        if (HeartbeatEvery < MinHeartbeatInterval || HeartbeatEvery > MaxHeartbeatInterval)
            return $"The heartbeat interval must be from 100 ms to 1 min, not {FormatDuration(HeartbeatEvery)}.";
        if (SuspectAfter < 2 * HeartbeatEvery)
            return $"--suspect-after must be at least two heartbeat intervals ({FormatDuration(2 * HeartbeatEvery)}), not {FormatDuration(SuspectAfter)}.";
        if (DownAfter <= SuspectAfter || DownAfter > MaxTimeout)
            return $"--down-after must be longer than --suspect-after ({FormatDuration(SuspectAfter)}) and at most one day, not {FormatDuration(DownAfter)}.";
        return RestartGrace < DownAfter || RestartGrace > MaxTimeout
            ? $"--restart-grace must be at least as long as --down-after ({FormatDuration(DownAfter)}) and at most one day, not {FormatDuration(RestartGrace)}."
            : null;
    }

    public override string ToString() =>
        $"heartbeat interval {FormatDuration(HeartbeatEvery)}, suspected after {FormatDuration(SuspectAfter)}, down after {FormatDuration(DownAfter)}, grace period after a manager restart {FormatDuration(RestartGrace)}";

    private static string FormatDuration(TimeSpan span) =>
        span < TimeSpan.FromSeconds(1)
            ? string.Create(CultureInfo.InvariantCulture, $"{span.TotalMilliseconds:0.###} ms")
            : string.Create(CultureInfo.InvariantCulture, $"{span.TotalSeconds:0.###} s");
}
