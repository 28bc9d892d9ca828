using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Store;

namespace Gantry.Manager.Features.Observe.Events;

/// <summary>Collects tampering findings, each with its neighbouring events. Events must be added in order.</summary>
/// <param name="epoch">The epoch of the store.</param>
internal sealed class EventLogTamperingCollector(long epoch)
{
    private const int MaxProblems = 100;

    private readonly List<EventLogTampering> _problems = [];
    private EventBatchRow? _first;
    private EventBatchRow? _last;
    private int _events;

    /// <summary>The number of findings whose following event is already known.</summary>
    private int _closed;

    /// <summary>Adds an unmodified event.</summary>
    public void Add(EventBatchRow row)
    {
        _events += row.Count;
        MoveTo(row);
    }

    public void Add(EventBatchRow row, EventLogTamperingKind kind)
    {
        // What follows a changed event is its neighbour, too.
        Close(row);
        Open(new EventLogTampering(kind, FindLastEvent(_last), null) { Stored = FindLastEvent(row) });
        _last = row;
    }

    /// <summary>Records that events are missing here. Consecutive calls count as one.</summary>
    public void AddMissing()
    {
        if (!ContinuesLastProblem(EventLogTamperingKind.Missing))
            Open(new EventLogTampering(EventLogTamperingKind.Missing, FindLastEvent(_last), null));
    }

    /// <param name="rows">All events of a seal that proves nothing.</param>
    public void AddUnproven(IReadOnlyList<EventBatchRow> rows)
    {
        if (!ContinuesLastProblem(EventLogTamperingKind.Unproven))
            Open(new EventLogTampering(EventLogTamperingKind.Unproven, FindLastEvent(_last), null));
        _last = rows is [.., var last] ? last : _last;
    }

    public EventIntegrityReport ToReport() => new(_events, _first?.At, _last?.At, _problems);

    private void MoveTo(EventBatchRow row)
    {
        Close(row);
        _first ??= row;
        _last = row;
    }

    private bool ContinuesLastProblem(EventLogTamperingKind kind) =>
        _closed < _problems.Count && _problems[^1].Kind == kind;

    private void Open(EventLogTampering problem)
    {
        if (_problems.Count < MaxProblems)
            _problems.Add(problem);
    }

    private void Close(EventBatchRow next)
    {
        for (; _closed < _problems.Count; _closed++)
            _problems[_closed] = _problems[_closed] with { Before = FindLastEvent(next) };
    }

    /// <summary>The last event of a commit: one is enough to recognize the place.</summary>
    private EventItem? FindLastEvent(EventBatchRow? row) =>
        row is null
            ? null
            : new EventItem(
                new ClusterRevision(epoch, row.Revision).ToString(),
                row.TryRead()?.Events is [.., var last] ? last : new ClusterEvent(row.At, "", "(unreadable)")
            );
}
