using System.Collections.Immutable;
using System.Globalization;
using Gantry.Model.Events;
using Gantry.Store;

namespace Gantry.Manager.Features.Access.Audit;

/// <summary>Reads what users and commits did. It remembers the recent entries, because they are few among all events.</summary>
internal sealed class ActivityLog(StateStore store, AuditLog audit)
{
    private volatile RecentEntries _recent = new(ClusterRevision.None, []);

    /// <summary>Returns the entries, newest first.</summary>
    /// <param name="before">Selects only older entries; null for all.</param>
    /// <param name="includesArchives">Goes on with the events that only the audit log still has.</param>
    public async Task<IEnumerable<ActivityEntry>> ReadAsync(
        Snapshot state,
        ActivityId? before,
        bool includesArchives,
        CancellationToken ct
    )
    {
        var archivedUntil = state.EventSeals.FirstOrDefault()?.After ?? 0;
        var recent = _recent;
        if (state.Revision.IsAfter(recent.Until))
        {
            var added = await store.ReadEventsAsync(
                new EventQuery(recent.Until, int.MaxValue) { Wanted = IsActivity },
                ct
            );
            var kept = recent.Entries.RemoveRange(
                0,
                recent.Entries.TakeWhile(entry => entry.Id.Revision <= archivedUntil).Count()
            );
            var committed = added.Where(stored => !stored.Revision.IsAfter(state.Revision));
            _recent = recent = new(state.Revision, kept.AddRange(Number(committed.Reverse()).Reverse()));
        }

        var archived = includesArchives ? audit.ReadArchives(state, before?.Revision ?? long.MaxValue) : [];
        return Enumerable
            .Reverse(recent.Entries)
            .TakeWhile(entry => entry.Id.Revision > archivedUntil)
            .Concat(Number(archived.Where(stored => IsActivity(stored.Event))))
            .Where(entry => before is null || entry.Id.IsOlderThan(before));
    }

    // What the manager does by itself is left out, unless it changes which version runs.
    private static bool IsActivity(ClusterEvent happened) =>
        happened.IsAudited()
        && (
            happened.Actor != Actor.Manager.Name || happened.Type is EventType.StackDeployed or EventType.StackRemoving
        );

    private static IEnumerable<ActivityEntry> Number(IEnumerable<StoredEvent> newestFirst)
    {
        ActivityId? last = null;
        foreach (var (revision, happened) in newestFirst)
        {
            last = new ActivityId(revision.Number, last?.Revision == revision.Number ? last.Position + 1 : 0);
            yield return new ActivityEntry(last, happened);
        }
    }

    private sealed record RecentEntries(ClusterRevision Until, ImmutableArray<ActivityEntry> Entries);
}

/// <summary>One event of the <see cref="ActivityLog"/>.</summary>
internal sealed record ActivityEntry(ActivityId Id, ClusterEvent Event);

/// <summary>The place of an entry in the <see cref="ActivityLog"/>.</summary>
/// <param name="Position">Among the entries of one commit, counted from the last.</param>
internal sealed record ActivityId(long Revision, int Position)
{
    /// <returns>Null if the text is no ID.</returns>
    public static ActivityId? TryParse(string text) =>
        text.Split('-') is [var first, var second]
        && long.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out var revision)
        && int.TryParse(second, NumberStyles.None, CultureInfo.InvariantCulture, out var position)
            ? new ActivityId(revision, position)
            : null;

    public bool IsOlderThan(ActivityId other) =>
        Revision == other.Revision ? Position > other.Position : Revision < other.Revision;

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Revision}-{Position}");
}
