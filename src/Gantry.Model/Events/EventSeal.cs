namespace Gantry.Model.Events;

/// <summary>
/// Makes changes to the events of a range of commits detectable after the leader has sealed them. Each seal refers to
/// the previous one, so seals form a chain.
/// </summary>
/// <param name="After">Revision number before the range: where the previous seal ends.</param>
/// <param name="Until">Last revision number of the range.</param>
/// <param name="Events">How many events are in the range.</param>
/// <param name="Oldest">Time of the first of these events.</param>
/// <param name="Newest">Time of the newest one.</param>
/// <param name="Marks">
/// 16 bytes for each commit with events: 4 for its distance from <paramref name="After"/>, 12 of its HMAC.
/// </param>
/// <param name="Previous">The <paramref name="Mac"/> of the previous seal; empty for the first one.</param>
/// <param name="Mac">HMAC-SHA-256 over all of the above and <see cref="LostUntil"/>.</param>
public sealed record EventSeal(
    long After,
    long Until,
    int Events,
    DateTimeOffset Oldest,
    DateTimeOffset Newest,
    byte[] Marks,
    byte[] Previous,
    byte[] Mac
)
{
    /// <summary>
    /// HMAC that proves that this seal is the oldest one because older events expired. Empty for all others.
    /// </summary>
    public byte[] Start
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>
    /// In the oldest seal: the revision number after which the <see cref="AuditArchive"/>s begin. <see cref="Start"/>
    /// covers it. Null until events have expired.
    /// </summary>
    public long? ArchivedAfter { get; init; }

    /// <summary>
    /// The time of the newest lost event, if sealed events after the previous seal were found missing; otherwise null.
    /// </summary>
    public DateTimeOffset? LostUntil { get; init; }
}
