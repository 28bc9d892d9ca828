using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using Gantry.Host.Processes;
using Gantry.Model.Backups;
using Gantry.Model.Ids;
using Gantry.Model.Migrations;
using Gantry.Model.Settings;
using Microsoft.Extensions.Logging;

namespace Gantry.Store;

/// <summary>
/// The cluster's state: an immutable snapshot, transactions on it, and a watch. A single loop applies all changes.
/// </summary>
internal sealed partial class StateStore : IAsyncDisposable
{
    private const int MaxAttempts = 64;

    private static readonly TimeSpan ResolveInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>Loops retry every second. Without a newer failure, nothing is known to fail any more.</summary>
    private static readonly TimeSpan WriteFailureLifetime = TimeSpan.FromSeconds(10);

    /// <summary>A disk that hangs fails no commit.</summary>
    private static readonly TimeSpan MaxCommitDuration = TimeSpan.FromSeconds(15);

    private readonly IStateBackend _backend;
    private readonly TimeProvider _time;
    private readonly ILogger<StateStore> _log;
    private readonly WatchCache _window;
    private readonly CommitQueue _commits;

    [SuppressMessage(
        "Usage",
        "CA2213",
        Justification = "It has no wait handle, and updates that wait for it must learn that the store is closed."
    )]
    private readonly SemaphoreSlim _updateLock = new(1);
    private readonly TaskCompletionSource<string> _lost = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task _loop;
    private Snapshot _current;
    private TaskCompletionSource _changed = CreateSignal();
    private long _invalidTransitions;
    private volatile bool _isClosing;
    private volatile bool _isClosed;
    private volatile string? _outage;
    private volatile WriteFailure? _writeFailure;
    private volatile StrongBox<long>? _committingSince;

    private StateStore(IStateBackend backend, Snapshot loaded, TimeProvider time, ILogger<StateStore> log)
    {
        _backend = backend;
        _time = time;
        _log = log;
        _current = loaded;
        _window = new WatchCache(loaded.Revision);
        _commits = new CommitQueue(loaded);
        _loop = CommitAllAsync();
    }

    /// <summary>The newest durable state. Never blocks.</summary>
    public Snapshot Current => Volatile.Read(ref _current);

    public ConvertedObjects Converted { get; private init; } = ConvertedObjects.None;

    /// <summary>Why all changes are refused for now; null if they are not.</summary>
    public string? Outage => _outage;

    /// <summary>The <see cref="Outage"/>, or else why a commit hangs or has just failed; otherwise null.</summary>
    public string? WriteProblem =>
        (_outage, _committingSince, _writeFailure) switch
        {
            ({ } outage, _, _) => outage,
            (_, { } since, _) when _time.GetElapsedTime(since.Value) > MaxCommitDuration =>
                $"A change has not been saved after {MaxCommitDuration.TotalSeconds} s. Check whether the manager's disk hangs.",
            (_, _, { } last) when _time.GetElapsedTime(last.Timestamp) < WriteFailureLifetime => last.Message,
            _ => null,
        };

    /// <summary>Completes, with the reason, when a commit finds that another process has taken over the backend.</summary>
    public Task<string> Lost => _lost.Task;

    /// <summary>Invalid task state transitions refused since the start. Anything but 0 indicates a bug.</summary>
    public long InvalidTransitions => Interlocked.Read(ref _invalidTransitions);

    /// <summary>
    /// Opens the store and takes ownership of the backend: it is disposed with the store, or when opening fails.
    /// </summary>
    /// <exception cref="StoreOpenException">
    /// The store is damaged, newer, foreign or in use; nothing was changed.
    /// </exception>
    public static Task<StateStore> OpenAsync(
        IStateBackend backend,
        TimeProvider time,
        ILogger<StateStore> log,
        CancellationToken ct
    ) => OpenAsync(backend, IdGenerator.CreateSecure(), time, log, ct);

    public static async Task<StateStore> OpenAsync(
        IStateBackend backend,
        IdGenerator ids,
        TimeProvider time,
        ILogger<StateStore> log,
        CancellationToken ct
    )
    {
        try
        {
            var stored = await backend.LoadAsync(ct);
            var store = new StateStore(backend, stored.ToSnapshot(out var converted), time, log)
            {
                Converted = converted,
            };
            if (store.Current.GetModifiedRevision(StoredObjectKey.Settings) is null)
                await store.BeginClusterAsync(ids.CreateClusterId(), ct);
            store.LogOpened(store.Current.Revision, stored.Objects.Count);
            return store;
        }
        catch
        {
            await backend.DisposeAsync();
            throw;
        }
    }

    public CommitSizeLimits Limits => _backend.Limits;

    public Transaction Begin() => BeginOn(Current);

    /// <summary>
    /// Begins a transaction on top of all submitted commits, durable or not, to prepare the next change in the
    /// meantime. It fails if a commit that it builds on is not saved.
    /// </summary>
    public Transaction BeginAhead() => BeginOn(_commits.Ahead);

    /// <summary>Commits the transaction. Durable and visible when it returns. Cancelled means not committed.</summary>
    /// <returns>The state right after this commit; the current state for an empty transaction.</returns>
    /// <exception cref="StoreConflictException">
    /// Something that the transaction wrote or expected has changed since its base.
    /// </exception>
    /// <exception cref="StoreUnavailableException">
    /// The transaction could not be saved; none of its changes are visible.
    /// </exception>
    public async ValueTask<Snapshot> CommitAsync(Transaction tx, CancellationToken ct)
    {
        ThrowIfOutage();
        tx.Seal();
        if (tx.IsEmpty)
            return RecordCommit(tx, Current);

        tx.ThrowIfTooLarge();
        ct.ThrowIfCancellationRequested();
        return RecordCommit(tx, await _commits.Add(tx).Answer);
    }

    /// <summary>
    /// Runs the change on the newest state and commits it. Updates run one at a time, and each sees all earlier ones,
    /// so whatever a change has checked still holds at its commit. It runs again if a worker's report was written to
    /// the same object meanwhile, so it must only read and write the transaction; an exception aborts it.
    /// </summary>
    /// <returns>The result of the change, when it and everything that it has read are durable.</returns>
    /// <exception cref="StoreUnavailableException">
    /// The transaction could not be saved; none of its changes are visible.
    /// </exception>
    public async ValueTask<T> UpdateAsync<T>(Func<Transaction, T> change, CancellationToken ct)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                if (await TryUpdateAsync(change, ct) is (true, var result))
                    return result;
            }
            catch (StoreConflictException ex) when (attempt < MaxAttempts)
            {
                LogAgain(ex.Key, attempt);
            }
        }
    }

    /// <summary>Like <see cref="UpdateAsync{T}"/>, for a change without a result.</summary>
    public async ValueTask UpdateAsync(Action<Transaction> change, CancellationToken ct) =>
        await UpdateAsync(
            tx =>
            {
                change(tx);
                return true;
            },
            ct
        );

    /// <summary>
    /// Completes when there is a newer revision. Only a hint: read <see cref="Current"/> for the actual state.
    /// </summary>
    public async Task WaitForChangeAsync(ClusterRevision after, CancellationToken ct)
    {
        while (!_isClosed)
        {
            var changed = Volatile.Read(ref _changed).Task;
            if (IsNewer(Current, after))
                return;

            await changed.WaitAsync(ct);
        }
    }

    /// <summary>Like <see cref="WaitForChangeAsync"/>, with a timeout.</summary>
    /// <returns>False when the time has passed without a change.</returns>
    public Task<bool> TryWaitForChangeAsync(
        ClusterRevision after,
        TimeSpan timeout,
        TimeProvider time,
        CancellationToken ct
    ) => TryWaitUntilAsync(state => _isClosed || IsNewer(state, after), timeout, time, ct);

    /// <summary>Completes when the state meets the condition, or the store is closed.</summary>
    public async Task WaitUntilAsync(Func<Snapshot, bool> condition, CancellationToken ct)
    {
        for (var state = Current; !_isClosed && !condition(state); state = Current)
            await WaitForChangeAsync(state.Revision, ct);
    }

    /// <summary>Like <see cref="WaitUntilAsync"/>, with a timeout.</summary>
    /// <returns>Whether the state meets the condition.</returns>
    public async Task<bool> TryWaitUntilAsync(
        Func<Snapshot, bool> condition,
        TimeSpan timeout,
        TimeProvider time,
        CancellationToken ct
    )
    {
        using var timeoutCts = new CancellationTokenSource(timeout, time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, timeoutCts.Token);
        await WaitUntilAsync(condition, linkedCts.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        ct.ThrowIfCancellationRequested();
        return condition(Current);
    }

    /// <summary>Returns the changes after a revision, without waiting.</summary>
    /// <exception cref="RevisionCompactedException">The revision is too old or foreign.</exception>
    public IReadOnlyList<ChangeSet> GetChangesAfter(ClusterRevision after) =>
        [.. _window.GetChangesAfter(after, Current.Revision)];

    /// <summary>Every change after a revision, in order, without gaps, as long as the store is open.</summary>
    /// <exception cref="RevisionCompactedException">
    /// The revision is too old or foreign, or the watcher too slow.
    /// </exception>
    public async IAsyncEnumerable<ChangeSet> WatchAsync(
        ClusterRevision after,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        while (!_isClosed)
        {
            foreach (var set in _window.GetChangesAfter(after, Current.Revision))
            {
                yield return set;
                after = set.Revision;
            }

            await WaitForChangeAsync(after, ct);
        }
    }

    /// <summary>Changes what readers see, without saving it. Only for a store whose backend is read-only.</summary>
    public void Overlay(Action<Transaction> change)
    {
        var tx = Begin();
        change(tx);
        Volatile.Write(ref _current, tx.State);
    }

    /// <summary>Reads past events, oldest first, from the backend: they need not fit in memory.</summary>
    public async Task<IReadOnlyList<StoredEvent>> ReadEventsAsync(EventQuery query, CancellationToken ct)
    {
        var batches = await _backend.ReadEventsAsync(query, ct);
        var epoch = Current.Revision.Epoch;
        var events =
            from batch in batches
            where batch.Revision > query.After.Number
            from happened in batch.Events
            where query.Matches(happened)
            select new StoredEvent(new ClusterRevision(epoch, batch.Revision), happened);
        return [.. query.Newest ? events.TakeLast(query.Limit) : events.Take(query.Limit)];
    }

    /// <inheritdoc cref="IStateBackend.ReadEventRowsAsync"/>
    public Task<IReadOnlyList<EventBatchRow>> ReadEventRowsAsync(
        long after,
        long until,
        int limit,
        CancellationToken ct
    ) => _backend.ReadEventRowsAsync(after, until, limit, ct);

    /// <inheritdoc cref="IStateBackend.RemoveEventsAsync"/>
    public Task RemoveEventsAsync(long until, CancellationToken ct) => _backend.RemoveEventsAsync(until, ct);

    /// <summary>Completes the submitted commits, and refuses all further ones. <see cref="Current"/> is then final.</summary>
    public Task StopWritesAsync()
    {
        _isClosing = true;
        _commits.Close();
        return _loop;
    }

    /// <summary>Completes the submitted commits, then closes the backend.</summary>
    public async ValueTask DisposeAsync()
    {
        await StopWritesAsync();
        _isClosed = true;
        Volatile.Read(ref _changed).TrySetResult();
        await _backend.DisposeAsync();
    }

    private static TaskCompletionSource CreateSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private async Task BeginClusterAsync(ClusterId id, CancellationToken ct)
    {
        var tx = Begin();
        tx.Put(new ClusterSettings(id, _time.GetUtcNow()));
        tx.Put(new BackupSettings { IsNightlyByDefault = true });
        tx.Put(new StoredDataVersion(DataFormat.Current.Version));
        await CommitAsync(tx, ct);
    }

    /// <returns>False if the change has read a commit that was then not saved.</returns>
    private async ValueTask<(bool IsCommitted, T Result)> TryUpdateAsync<T>(
        Func<Transaction, T> change,
        CancellationToken ct
    )
    {
        T result = default!;
        Task<bool> committing;
        await _updateLock.WaitAsync(ct);
        try
        {
            var (state, saved) = _commits.GetAhead();
            ThrowIfOutage();
            var tx = BeginOn(state);
            try
            {
                result = change(tx);
                committing = TryCommitAsync(tx, saved, ct);
            }
            catch (Exception ex)
            {
                committing = RethrowIfSavedAsync(ex, saved);
            }
        }
        finally
        {
            // The transaction is in the queue by now. The next update does not wait for the disk.
            _updateLock.Release();
        }

        return (await committing, result);
    }

    // A refusal may rest on an earlier change that is never saved. The update then runs again.
    private static async Task<bool> RethrowIfSavedAsync(Exception refusal, Task baseSaved)
    {
        await baseSaved.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!baseSaved.IsFaulted)
            ExceptionDispatchInfo.Throw(refusal);
        return false;
    }

    private async Task<bool> TryCommitAsync(Transaction tx, Task baseSaved, CancellationToken ct)
    {
        tx.Seal();
        tx.ThrowIfTooLarge();
        ct.ThrowIfCancellationRequested();
        if (!tx.IsEmpty && _commits.TryAdd(tx, baseSaved) is { } request)
            await request.Answer;
        await baseSaved.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (baseSaved.IsFaulted)
            return false;
        Interlocked.Add(ref _invalidTransitions, tx.RefusedMoves);
        return true;
    }

    private Snapshot RecordCommit(Transaction tx, Snapshot state)
    {
        Interlocked.Add(ref _invalidTransitions, tx.RefusedMoves);
        return state;
    }

    private Transaction BeginOn(Snapshot state) =>
        new(state, _backend.Limits, () => Interlocked.Increment(ref _invalidTransitions));

    private async Task CommitAllAsync()
    {
        while (await _commits.WaitAsync())
            await CommitAsync(_commits.DequeueGroup(_current, _backend.Limits));
    }

    private async Task CommitAsync(CommitGroup group)
    {
        try
        {
            if (!group.IsEmpty)
            {
                ThrowIfOutage();
                Failpoint.Hit("store.before-commit");
                await SaveAsync(group);
                Failpoint.Hit("store.after-commit");
                Publish(group);
            }

            group.Complete();
        }
        catch (StoreUnavailableException ex) when (ex.Reason == StoreFailureReason.Unknown)
        {
            _outage = ex.InnerException?.Message ?? ex.Message;
            _commits.Fail(group, ex, _current);
            await ResolveAsync(group);
        }
        catch (Exception ex)
        {
            RecordIfLost(ex);
            _writeFailure = new WriteFailure(ex.Message, _time.GetTimestamp());

            // Last resort of the loop: the failure is reported to the callers of this group, and the next group may
            // succeed.
            _commits.Fail(group, ex, _current);
        }
    }

    private async Task SaveAsync(CommitGroup group)
    {
        var start = _time.GetTimestamp();
        _committingSince = new(start);
        try
        {
            await _backend.CommitAsync(group.ToBatch());
        }
        finally
        {
            _committingSince = null;
        }

        _writeFailure = null;
        ManagerMetrics.CommitDuration.Record(_time.GetElapsedTime(start).TotalSeconds);
    }

    // Until the outcome is known, the snapshot may lack a saved commit, so nothing may be decided from it.
    private async Task ResolveAsync(CommitGroup group)
    {
        while (!_isClosing && !Lost.IsCompleted)
        {
            try
            {
                var isSaved = await _backend.ResolveCommitAsync();
                await _updateLock.WaitAsync();
                if (isSaved)
                    Publish(group);
                _commits.Fail(new CommitGroup(_current, Limits), CreateOutageError(_outage), _current);
                _outage = null;
                _updateLock.Release();
                return;
            }
            catch (StoreUnavailableException ex)
            {
                _outage = ex.Message;
                RecordIfLost(ex);
                await Task.Delay(ResolveInterval, _time, CancellationToken.None);
            }
        }
    }

    private void RecordIfLost(Exception failure)
    {
        if (failure is StoreUnavailableException { Reason: StoreFailureReason.Lost })
            _lost.TrySetResult(failure.Message);
    }

    private void ThrowIfOutage()
    {
        if (_outage is { } outage)
            throw CreateOutageError(outage);
    }

    private static StoreUnavailableException CreateOutageError(string? outage) =>
        new(StoreFailureReason.Io, $"{outage} The change was not saved. Running containers are not affected.");

    private void Publish(CommitGroup group)
    {
        // Add to the window first, so that the changes of a visible revision can always be found.
        foreach (var set in group.ToChangeSets())
        {
            set.PublishedAt = _time.GetTimestamp();
            _window.Add(set);
        }

        Volatile.Write(ref _current, group.Newest);
        Interlocked.Exchange(ref _changed, CreateSignal()).SetResult();
    }

    private static bool IsNewer(Snapshot state, ClusterRevision than) =>
        state.Revision.Epoch != than.Epoch || state.Revision.Number > than.Number;

    [LoggerMessage(LogLevel.Information, "Opened the database at revision {Revision} with {Count} objects")]
    private partial void LogOpened(ClusterRevision revision, int count);

    [LoggerMessage(LogLevel.Debug, "The {Key} was changed by another transaction; retrying (attempt {Attempt})")]
    private partial void LogAgain(StoredObjectKey key, int attempt);

    private sealed record WriteFailure(string Message, long Timestamp);
}
