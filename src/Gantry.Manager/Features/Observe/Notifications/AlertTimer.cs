using Gantry.Model.Notifications;

namespace Gantry.Manager.Features.Observe.Notifications;

/// <summary>
/// Decides when a problem has lasted long enough to be reported, and has been gone long enough to be over. A new leader
/// begins to count again, which only delays messages.
/// </summary>
internal sealed class AlertTimer
{
    /// <summary>A problem that returns within this time is still the same one.</summary>
    public static readonly TimeSpan Recovery = TimeSpan.FromSeconds(20);

    private Dictionary<string, DateTimeOffset> _presentSince = [];
    private Dictionary<string, DateTimeOffset> _absentSince = [];

    /// <summary>Whether the result can change while the cluster does not.</summary>
    public bool IsRunning => _presentSince.Count + _absentSince.Count > 0;

    /// <param name="open">The keys of the alerts that were reported and are not over.</param>
    /// <returns>The alerts that are due, and the keys of those that are over.</returns>
    public (List<Alert> Due, HashSet<string> Over) Update(
        IReadOnlyCollection<DetectedAlert> detected,
        IEnumerable<string> open,
        DateTimeOffset now
    )
    {
        var reportable = detected.Where(found => found.After is not null).ToList();
        _presentSince = Continue(_presentSince, reportable.Select(found => found.Alert.GetKey()), now);
        _absentSince = Continue(_absentSince, open.Except(detected.Select(found => found.Alert.GetKey())), now);
        return (
            [
                .. reportable
                    .Where(found => now - _presentSince[found.Alert.GetKey()] >= found.After)
                    .Select(f => f.Alert),
            ],
            [.. _absentSince.Where(entry => now - entry.Value >= Recovery).Select(entry => entry.Key)]
        );
    }

    private static Dictionary<string, DateTimeOffset> Continue(
        Dictionary<string, DateTimeOffset> since,
        IEnumerable<string> keys,
        DateTimeOffset now
    ) => keys.Distinct().ToDictionary(key => key, key => since.GetValueOrDefault(key, now));
}
