using Gantry.Manager.Leadership;
using Gantry.Store;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Observe.Events;

/// <summary>
/// Seals new events, and removes old ones together with their seals, after it has archived those of the audit log. Writes nothing when nothing happens.
/// </summary>
internal sealed class EventSealer(StateStore store, EventSealSigner signer, TimeProvider time, ILogger<EventSealer> log)
    : LeaderLoop(time, log)
{
    /// <summary>
    /// The time between seals. Tampering with an event cannot be detected until it is sealed, but each seal costs a
    /// commit, so events are sealed in batches.
    /// </summary>
    private static readonly TimeSpan SealInterval = TimeSpan.FromSeconds(5);

    /// <summary>The longest delay before old events are removed in an idle cluster.</summary>
    private static readonly TimeSpan MaxInterval = TimeSpan.FromMinutes(10);

    protected override async Task WatchAsync(CancellationToken leadership)
    {
        try
        {
            for (long removed = 0; ; )
            {
                await Task.Delay(SealInterval, Time, leadership);
                var seenRevision = store.Current.Revision;
                await SealAsync(leadership);
                removed = await RemoveExpiredAsync(removed, leadership);
                await store.TryWaitForChangeAsync(seenRevision, MaxInterval, Time, leadership);
            }
        }
        catch (OperationCanceledException) when (leadership.IsCancellationRequested)
        {
            // Seal before shutdown: the store is easiest to tamper with while the server is stopped.
            await SealAsync(CancellationToken.None);
            throw;
        }
    }

    private async Task SealAsync(CancellationToken ct)
    {
        while (await SealNextAsync(ct)) { }
    }

    /// <returns>False when all events are sealed.</returns>
    private async Task<bool> SealNextAsync(CancellationToken ct)
    {
        // Commits become durable in the order of their revisions: no event of an earlier one can follow.
        var state = store.Current;
        var (last, now) = (state.EventSeals.LastOrDefault(), Time.GetUtcNow());
        var capacity = EventSealChain.GetNextCapacity(last, now, signer);
        var rows = await store.ReadEventRowsAsync(last?.Until ?? 0, state.Revision.Number, capacity, ct);
        if (rows.Count == 0)
            return false;

        var seal = EventSealChain.Seal(
            last,
            rows,
            rows.Count < capacity ? state.Revision.Number : rows[^1].Revision,
            now,
            signer
        );
        var isPut = await store.UpdateAsync(
            tx =>
            {
                // False when another manager has taken over.
                var follows = ReferenceEquals(tx.State.EventSeals.LastOrDefault(), last);
                if (follows)
                    tx.Put(seal);
                return follows;
            },
            ct
        );
        try
        {
            if (isPut)
                signer.RecordLatest(seal);
        }
        catch (IOException ex)
        {
            throw new StoreUnavailableException(
                StoreFailureReason.Io,
                $"Cannot write to the directory of the encryption keys: {ex.Message}",
                ex
            );
        }

        return true;
    }

    /// <param name="removed">The revision number up to which events are removed.</param>
    /// <returns>The revision number up to which events are removed after this call.</returns>
    private async Task<long> RemoveExpiredAsync(long removed, CancellationToken ct)
    {
        // Seals first: after a crash in between there are events without a seal, which the next run removes, but never
        // seals of events that seem to be missing.
        for (var i = EventSealChain.CountExpired([.. store.Current.EventSeals], Time.GetUtcNow(), signer); i > 0; i--)
            await ArchiveOldestAsync(ct);
        await store.UpdateAsync(tx => AuditArchiveChain.RemoveExpired(tx, Time.GetUtcNow(), signer), ct);
        var start = store.Current.EventSeals.FirstOrDefault()?.After ?? 0;
        if (start > removed)
            await store.RemoveEventsAsync(start, ct);
        return start;
    }

    private async Task ArchiveOldestAsync(CancellationToken ct)
    {
        var seal = store.Current.EventSeals.First();
        var rows = await store.ReadEventRowsAsync(seal.After, seal.Until, int.MaxValue, ct);
        var isIntact = new EventIntegrityVerifier(store, signer).IsIntactStart(seal, rows);
        await store.UpdateAsync(
            tx =>
            {
                var next = EventSealChain.GetNextOldest([.. tx.State.EventSeals.Take(2)], signer);
                AuditArchiveChain.Append(tx, seal, rows, isIntact, signer);
                tx.Remove(seal);
                tx.Put(next);
            },
            ct
        );
    }
}
