using Gantry.Model.Events;
using Gantry.Store;

namespace Gantry.Manager.Features.Observe.Events;

/// <summary>Decides how the chain of seals grows and where it ends. Pure.</summary>
internal static class EventSealChain
{
    public const int MaxRetainedEvents = 100_000;
    public static readonly TimeSpan EventRetention = TimeSpan.FromDays(14);

    // Events expire with their seal: a quiet cluster would keep them for months until the seal was full.
    private static readonly TimeSpan MaxSpan = TimeSpan.FromDays(1);

    /// <summary>How many commits fit into the next seal.</summary>
    /// <param name="last">The newest seal.</param>
    public static int GetNextCapacity(EventSeal? last, DateTimeOffset now, EventSealSigner signer) =>
        last is not null && CanExtend(last, now, signer)
            ? EventSealSigner.GetRemainingCapacity(last)
            : EventSealSigner.MaxMarks;

    /// <summary>Seals more events: in the newest seal, or in a new one after it.</summary>
    /// <param name="rows">
    /// The rows stored after <paramref name="last"/>: at least one, and at most as many as fit in a seal.
    /// </param>
    /// <param name="until">The revision number up to which the rows are complete.</param>
    public static EventSeal Seal(
        EventSeal? last,
        IReadOnlyList<EventBatchRow> rows,
        long until,
        DateTimeOffset now,
        EventSealSigner signer
    )
    {
        var seal = last is not null && CanExtend(last, now, signer) ? last : CreateSeal(last, rows[0].At, signer);
        return signer.Sign(
            seal with
            {
                Until = until,
                Events = seal.Events + rows.Sum(r => r.Count),
                Oldest = seal.Events == 0 ? rows[0].At : seal.Oldest,
                Newest = rows.Max(r => r.At) is var newest && newest > seal.Newest ? newest : seal.Newest,
                Marks = [.. seal.Marks, .. rows.SelectMany(row => signer.ComputeMark(seal, row))],
            }
        );
    }

    /// <summary>
    /// Returns how many of the oldest seals expire: those beyond 100,000 newer events, and those older than 14 days.
    /// </summary>
    /// <param name="seals">All seals, oldest first.</param>
    public static int CountExpired(IReadOnlyList<EventSeal> seals, DateTimeOffset now, EventSealSigner signer)
    {
        long newer = 0;
        for (var i = seals.Count - 1; i >= 0; i--)
        {
            // Otherwise whoever can write the store could let events expire early, by the time or number in a seal.
            if (seals[i].Events == 0 || !signer.IsSound(seals[i]))
                continue;
            if (newer >= MaxRetainedEvents || seals[i].Newest < now - EventRetention)
                return i + 1;
            newer += seals[i].Events;
        }

        return 0;
    }

    /// <summary>
    /// Returns the seal that is the oldest once the first one has expired. If none is left, an empty one, into which the
    /// next events go.
    /// </summary>
    public static EventSeal GetNextOldest(IReadOnlyList<EventSeal> seals, EventSealSigner signer)
    {
        var expired = seals[0];
        var next =
            seals.Count > 1
                ? seals[1]
                : signer.Sign(
                    expired with
                    {
                        After = expired.Until,
                        Events = 0,
                        Marks = [],
                        Previous = expired.Mac,
                        LostUntil = null,
                    }
                );
        return signer.AsStart(next with { ArchivedAfter = expired.ArchivedAfter ?? expired.After });
    }

    // A tampered seal is left unchanged: a new MAC would make it look valid.
    private static bool CanExtend(EventSeal last, DateTimeOffset now, EventSealSigner signer) =>
        !EventSealSigner.IsFull(last)
        && (last.Events == 0 || last.Oldest > now - MaxSpan)
        && FindTruncationTime(last, signer) is null
        && signer.IsSound(last);

    private static EventSeal CreateSeal(EventSeal? last, DateTimeOffset timestamp, EventSealSigner signer)
    {
        var seal = new EventSeal(last?.Until ?? 0, 0, 0, timestamp, timestamp, [], last?.Mac ?? [], [])
        {
            LostUntil = FindTruncationTime(last, signer),
        };
        return last is null ? signer.AsStart(seal) : seal;
    }

    /// <summary>Returns the time of the newest seal if that seal is missing from the store; otherwise null.</summary>
    private static DateTimeOffset? FindTruncationTime(EventSeal? last, EventSealSigner signer) =>
        signer.Newest is { } newest && newest.Revision > (last?.Until ?? 0) ? newest.At : null;
}
