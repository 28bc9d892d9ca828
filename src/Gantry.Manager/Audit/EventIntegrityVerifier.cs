using System.Text.Json;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Wire;

namespace Gantry.Manager.Audit;

/// <summary>Compares the stored events with their seals.</summary>
internal sealed class EventIntegrityVerifier(StateStore store, EventSealSigner key)
{
    public async Task<EventIntegrityReport> RunAsync(CancellationToken ct)
    {
        // A seal is in the store before it is remembered, so it must be read later.
        var newest = key.Newest;
        var state = store.Current;
        var found = new EventLogTamperingCollector(state.Revision.Epoch);
        EventSeal? last = null;
        foreach (var seal in state.EventSeals)
        {
            // Retention removes a seal before its events: if it is still there, so were they when they were read.
            var rows = await store.ReadEventRowsAsync(seal.After, seal.Until, int.MaxValue, ct);
            var isStored = store.Current.ModifiedAt(StoredObjectKey.OfObject(seal)) is not null;
            if (isStored && key.IsSound(seal))
            {
                if (!Follows(last, seal))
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
        return found.Result();
    }

    /// <summary>Whether no event is missing between two seals, or before the oldest one.</summary>
    private bool Follows(EventSeal? last, EventSeal seal) => seal.LostUntil is null && (last is null
        ? key.IsStart(seal)
        : seal.After == last.Until && (seal.Previous.AsSpan().SequenceEqual(last.Mac) || !key.IsSound(last)));

    private void Compare(EventSeal seal, IReadOnlyList<EventBatchRow> rows, EventLogTamperingCollector found)
    {
        var next = 0;
        foreach (var (revision, mark) in EventSealSigner.MarksOf(seal))
        {
            while (next < rows.Count && rows[next].Revision < revision)
                found.Add(rows[next++], EventLogTamperingKind.Added);

            if (next == rows.Count || rows[next].Revision > revision)
                found.AddMissing();
            else if (rows[next++] is var row && key.MarkOf(seal, row).AsSpan().SequenceEqual(mark))
                found.Add(row);
            else
                found.Add(row, EventLogTamperingKind.Changed);
        }

        while (next < rows.Count)
            found.Add(rows[next++], EventLogTamperingKind.Added);
    }
}

/// <summary>Collects what is wrong with events, each with its neighbours. Events are added in their order.</summary>
/// <param name="epoch">The epoch of the store.</param>
internal sealed class EventLogTamperingCollector(long epoch)
{
    private const int MostProblems = 100;

    private readonly List<EventLogTampering> _problems = [];
    private EventBatchRow? _first;
    private EventBatchRow? _last;
    private int _events;

    /// <summary>How many of the problems know the event after them.</summary>
    private int _closed;

    /// <summary>An event that is as it was written.</summary>
    public void Add(EventBatchRow row)
    {
        _events += row.Count;
        MoveTo(row);
    }

    public void Add(EventBatchRow row, EventLogTamperingKind kind)
    {
        // What follows a changed event is its neighbour, too.
        Close(row);
        Open(new EventLogTampering(kind, ItemOf(_last), null) { Stored = ItemOf(row) });
        _last = row;
    }

    /// <summary>Events are missing here. Several times in a row is the same as once.</summary>
    public void AddMissing()
    {
        if (!Continues(EventLogTamperingKind.Missing))
            Open(new EventLogTampering(EventLogTamperingKind.Missing, ItemOf(_last), null));
    }

    /// <param name="rows">All events of a seal that proves nothing.</param>
    public void AddUnproven(IReadOnlyList<EventBatchRow> rows)
    {
        if (!Continues(EventLogTamperingKind.Unproven))
            Open(new EventLogTampering(EventLogTamperingKind.Unproven, ItemOf(_last), null));
        _last = rows is [.., var last] ? last : _last;
    }

    public EventIntegrityReport Result() => new(_events, _first?.At, _last?.At, _problems);

    private void MoveTo(EventBatchRow row)
    {
        Close(row);
        _first ??= row;
        _last = row;
    }

    private bool Continues(EventLogTamperingKind kind) => _closed < _problems.Count && _problems[^1].Kind == kind;

    private void Open(EventLogTampering problem)
    {
        if (_problems.Count < MostProblems)
            _problems.Add(problem);
    }

    private void Close(EventBatchRow next)
    {
        for (; _closed < _problems.Count; _closed++)
            _problems[_closed] = _problems[_closed] with { Before = ItemOf(next) };
    }

    /// <summary>The last event of a commit: one is enough to recognize the place.</summary>
    private EventItem? ItemOf(EventBatchRow? row) =>
        row is null ? null : new EventItem(new ClusterRevision(epoch, row.Revision).ToString(), Read(row) ?? new ClusterEvent(row.At, "", "(unreadable)"));

    private static ClusterEvent? Read(EventBatchRow row)
    {
        try
        {
            return JsonWithoutDefaults.Read<EventBatch>(row.Value).Events is [.., var last] ? last : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
