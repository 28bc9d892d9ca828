using Gantry.Model.Events;

namespace Gantry.Store;

/// <summary>
/// Selects which events to read, oldest first. <see cref="Limit"/> counts from the oldest event, or from the newest
/// with <see cref="Newest"/>.
/// </summary>
/// <param name="After">Selects only events after this revision.</param>
internal sealed record EventQuery(ClusterRevision After, int Limit)
{
    public DateTimeOffset? Since { get; init; }

    public DateTimeOffset? Until { get; init; }

    public bool Newest { get; init; }

    /// <summary>
    /// Selects events; null selects all. Applied before <see cref="Limit"/>, so rare events are found among all that
    /// are stored.
    /// </summary>
    public Func<ClusterEvent, bool>? Wanted { get; init; }

    public bool Matches(ClusterEvent clusterEvent) =>
        !(clusterEvent.At < Since) && !(clusterEvent.At >= Until) && (Wanted is null || Wanted(clusterEvent));
}
