using System.Threading.Channels;

namespace Gantry.Store;

/// <summary>
/// The queue of commits to the backend, in order. Each transaction is checked as soon as it is added, against the state
/// that the ones before it will leave, so that the next can build on it before it is durable. If one cannot be saved,
/// all later ones fail with it.
/// </summary>
internal sealed class CommitQueue(Snapshot durable)
{
    private readonly Lock _lock = new();
    private readonly Channel<CommitRequest> _requests = Channel.CreateUnbounded<CommitRequest>(
        new UnboundedChannelOptions { SingleReader = true }
    );
    private Snapshot _pendingState = durable;
    private Task _aheadSaved = Task.CompletedTask;

    /// <summary>The newest state including everything that was accepted, durable or not.</summary>
    /// <remarks>Takes the lock, because a commit can be saved and seen before <see cref="Add"/> has returned.</remarks>
    public Snapshot Ahead => GetAhead().State;

    /// <summary>
    /// Returns <see cref="Ahead"/>, and a task that completes when it is durable, or fails if it never will be.
    /// </summary>
    public (Snapshot State, Task Saved) GetAhead()
    {
        lock (_lock)
            return (_pendingState, _aheadSaved);
    }

    /// <summary>Like <see cref="Add"/>, for a transaction on the state of <see cref="GetAhead"/>.</summary>
    /// <returns>Null if that state was not saved.</returns>
    public CommitRequest? TryAdd(Transaction tx, Task baseSaved)
    {
        lock (_lock)
            return baseSaved.IsFaulted ? null : Add(tx);
    }

    /// <exception cref="ObjectDisposedException">The queue is closed.</exception>
    public CommitRequest Add(Transaction tx)
    {
        lock (_lock)
        {
            var request = new CommitRequest(tx, _pendingState);
            if (!_requests.Writer.TryWrite(request))
                throw new ObjectDisposedException(
                    nameof(StateStore),
                    "The store is closing; the change was not saved."
                );
            _pendingState = request.Ahead;
            if (request.Conflict is null)
                _aheadSaved = request.Answer;
            return request;
        }
    }

    /// <returns>False when the queue is closed and empty.</returns>
    public ValueTask<bool> WaitAsync() => _requests.Reader.WaitToReadAsync();

    /// <summary>Takes as many commits as the backend accepts at once.</summary>
    public CommitGroup DequeueGroup(Snapshot durable, CommitSizeLimits limits)
    {
        var group = new CommitGroup(durable, limits);
        while (
            _requests.Reader.TryPeek(out var next)
            && group.CanAccept(next.Transaction)
            && _requests.Reader.TryRead(out var request)
        )
            group.Add(request);
        return group;
    }

    /// <summary>
    /// The backend could not save the group: it and everything accepted after it fail, and the queue restarts from the
    /// durable state.
    /// </summary>
    public void Fail(CommitGroup group, Exception reason, Snapshot durable)
    {
        lock (_lock)
        {
            _pendingState = durable;
            _aheadSaved = Task.CompletedTask;
            group.Fail(reason);
            while (_requests.Reader.TryRead(out var behind))
                behind.Fail(reason);
        }
    }

    public void Close() => _requests.Writer.TryComplete();
}
