using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Store;

namespace Gantry.Manager.Features.Observe.Events;

/// <summary>Compares the stored events with their seals.</summary>
internal sealed class EventIntegrityVerifier(StateStore store, EventSealSigner signer)
{
    public Task<EventIntegrityReport> RunAsync(CancellationToken ct) => RunAsync(withArchives: false, ct);

    /// <summary>Also checks the audit events that are older than all other events.</summary>
    public Task<EventIntegrityReport> RunWithArchivesAsync(CancellationToken ct) => RunAsync(withArchives: true, ct);

    public bool IsSound(AuditArchive archive) => signer.IsSound(archive);

    /// <summary>Whether the seal is rightly the oldest one, and these are exactly its events.</summary>
    public bool IsIntactStart(EventSeal seal, IReadOnlyList<EventBatchRow> rows)
    {
        var found = new EventLogTamperingCollector(epoch: 0);
        Compare(seal, rows, found);
        return signer.IsSound(seal) && IsContiguous(last: null, seal) && found.ToReport().Problems.Count == 0;
    }

    private async Task<EventIntegrityReport> RunAsync(bool withArchives, CancellationToken ct)
    {
        // A seal is stored before the checkpoint is updated, so read the checkpoint first.
        var newest = signer.Newest;
        var state = store.Current;
        var found = new EventLogTamperingCollector(state.Revision.Epoch);
        if (withArchives)
            CheckArchives(state, found);
        EventSeal? last = null;
        foreach (var seal in state.EventSeals)
        {
            // Retention removes a seal before its events. If the seal still exists after the read, retention has not
            // removed any of the events.
            var rows = await store.ReadEventRowsAsync(seal.After, seal.Until, int.MaxValue, ct);
            var isStored = store.Current.GetModifiedRevision(StoredObjectKey.FromObject(seal)) is not null;
            if (isStored && signer.IsSound(seal))
            {
                if (!IsContiguous(last, seal))
                    found.AddMissing();
                Compare(seal, rows, found);
            }
            else if (isStored)
            {
                found.AddUnproven(rows);
            }

            last = seal;
        }

        if (newest is not null && newest.Revision > (last?.Until ?? 0))
            found.AddMissing();
        return found.ToReport();
    }

    private void CheckArchives(Snapshot state, EventLogTamperingCollector found)
    {
        var start = state.EventSeals.FirstOrDefault();
        var position = start?.ArchivedAfter ?? start?.After;
        foreach (var archive in state.GetAll<AuditArchive>())
        {
            if (archive.After != position)
                found.AddMissing();
            var rows = IsSound(archive) ? AuditArchiveChain.Read(archive).ConvertAll(EventBatchRow.FromBatch) : null;
            if (rows is null || archive.WasTampered)
                found.AddUnproven(rows ?? []);
            else
                rows.ForEach(found.Add);
            position = archive.Until;
        }

        if (position != start?.After)
            found.AddMissing();
    }

    /// <summary>Whether no event is missing between two seals, or before the oldest one.</summary>
    private bool IsContiguous(EventSeal? last, EventSeal seal) =>
        seal.LostUntil is null
        && (
            last is null
                ? signer.IsStart(seal)
                : seal.After == last.Until && (seal.Previous.AsSpan().SequenceEqual(last.Mac) || !signer.IsSound(last))
        );

    private void Compare(EventSeal seal, IReadOnlyList<EventBatchRow> rows, EventLogTamperingCollector found)
    {
        var next = 0;
        foreach (var (revision, mark) in EventSealSigner.GetMarks(seal))
        {
            while (next < rows.Count && rows[next].Revision < revision)
                found.Add(rows[next++], EventLogTamperingKind.Added);

            if (next == rows.Count || rows[next].Revision > revision)
                found.AddMissing();
            else if (rows[next++] is var row && signer.ComputeMark(seal, row).AsSpan().SequenceEqual(mark))
                found.Add(row);
            else
                found.Add(row, EventLogTamperingKind.Changed);
        }

        while (next < rows.Count)
            found.Add(rows[next++], EventLogTamperingKind.Added);
    }
}
