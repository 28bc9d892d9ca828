using Gantry.Model.Ids;

namespace Gantry.Model.Events;

/// <summary>Something that happened, for users and for tools that watch. Immutable once written.</summary>
/// <param name="Type">Noun and verb, for example <c>task.failed</c>: see <see cref="EventType"/>.</param>
public sealed record ClusterEvent(DateTimeOffset At, string Type, string Message)
{
    public string? Stack { get; init; }

    public string? Service { get; init; }

    public TaskId? TaskId { get; init; }

    public NodeId? NodeId { get; init; }

    /// <summary>Who requested it; null when Gantry acted on its own.</summary>
    public string? Actor { get; init; }

    /// <summary>From where they did, an IP address; <c>local</c> for the server's socket.</summary>
    public string? Address { get; init; }
}

/// <summary>Who changes something.</summary>
/// <param name="Address">As in <see cref="ClusterEvent"/>; null when it is not known.</param>
public sealed record Actor(string Name, string? Address = null)
{
    public override string ToString() => Name;
}

/// <summary>All events of one commit, stored under one key.</summary>
public sealed record EventBatch(long Revision, IReadOnlyList<ClusterEvent> Events);

/// <summary>
/// Proves what the events of a range of commits were when the leading manager sealed them. Seals are a chain: each names
/// the one before it.
/// </summary>
/// <param name="After">Revision number before the range: where the previous seal ends.</param>
/// <param name="Until">Last revision number of the range.</param>
/// <param name="Events">How many events are in the range.</param>
/// <param name="Oldest">Time of the first of these events.</param>
/// <param name="Newest">Time of the newest one.</param>
/// <param name="Marks">16 bytes for each commit with events: 4 for its distance from <paramref name="After"/>, 12 of its HMAC.</param>
/// <param name="Previous">The <paramref name="Mac"/> of the previous seal; empty for the first one.</param>
/// <param name="Mac">HMAC-SHA-256 over all of the above and <see cref="LostUntil"/>.</param>
public sealed record EventSeal(
    long After, long Until, int Events, DateTimeOffset Oldest, DateTimeOffset Newest, byte[] Marks, byte[] Previous, byte[] Mac)
{
    /// <summary>HMAC that proves that this seal is the oldest one because older events expired. Empty for all others.</summary>
    public byte[] Start { get; init => field = value ?? []; } = [];

    /// <summary>
    /// Set when newer events than those of the previous seal had been sealed before and were gone: the time of the newest
    /// one.
    /// </summary>
    public DateTimeOffset? LostUntil { get; init; }
}
