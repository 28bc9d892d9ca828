using Gantry.Manager.Features.Observe.Events;
using Gantry.Model.Events;
using Gantry.Store;

namespace Gantry.Manager.Features.Access.Audit;

/// <summary>Reads the audit events: the recent ones among all events, and the older ones from their archives.</summary>
internal sealed class AuditLog(StateStore store, EventIntegrityVerifier verifier)
{
    /// <summary>Returns the events that match, oldest first. Archives that fail verification are left out.</summary>
    /// <param name="query">Without <see cref="EventQuery.Newest"/>, the events of a commit are never split by the limit.</param>
    public async Task<List<StoredEvent>> ReadAsync(EventQuery query, CancellationToken ct)
    {
        var audited = query with { Wanted = e => e.IsAudited() && query.Wanted?.Invoke(e) != false };

        // Events are deleted after they were archived, so in this order none is missed.
        var recent = await store.ReadEventsAsync(
            audited with
            {
                Limit = query.Newest ? query.Limit : int.MaxValue,
            },
            ct
        );
        var state = store.Current;
        var archives = state.GetAll<AuditArchive>().Where(archive => archive.Until > query.After.Number).ToList();
        var archivedUntil = state.EventSeals.FirstOrDefault()?.After ?? 0;
        var unarchived = recent.Where(e => archives.Count == 0 || e.Revision.Number > archivedUntil).ToList();
        if (query.Newest)
        {
            var older = Enumerable.Reverse(archives).SelectMany(a => ReadArchive(state, a, audited).Reverse());
            return [.. older.Take(query.Limit - unarchived.Count).Reverse(), .. unarchived];
        }

        List<StoredEvent> found = [];
        foreach (var next in archives.SelectMany(a => ReadArchive(state, a, audited)).Concat(unarchived))
        {
            if (found.Count >= query.Limit && next.Revision != found[^1].Revision)
                break;
            found.Add(next);
        }

        return found;
    }

    /// <summary>Returns the events that only the archives still have, newest first. It unpacks them as they are needed.</summary>
    public IEnumerable<StoredEvent> ReadArchives(Snapshot state, long untilRevision) =>
        state
            .GetAll<AuditArchive>()
            .Where(archive => archive.After < untilRevision)
            .Reverse()
            .SelectMany(archive =>
                ReadArchive(state, archive, new EventQuery(ClusterRevision.None, int.MaxValue)).Reverse()
            );

    private IEnumerable<StoredEvent> ReadArchive(Snapshot state, AuditArchive archive, EventQuery query) =>
        archive.Newest < query.Since || archive.Oldest >= query.Until || !verifier.IsSound(archive)
            ? []
            : from batch in AuditArchiveChain.Read(archive)
            where batch.Revision > query.After.Number
            from archived in batch.Events
            where query.Matches(archived)
            select new StoredEvent(state.Revision with { Number = batch.Revision }, archived);
}
