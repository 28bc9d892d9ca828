namespace Gantry.Store.Sqlite;

/// <summary>
/// A dedicated thread for calls that block on the disk, so that a slow disk does not exhaust the thread pool.
/// </summary>
internal sealed class DedicatedThread : IAsyncDisposable
{
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(2);

    private readonly object _lock = new();
    private readonly Queue<Action> _work = [];
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private Action? _whenIdle;
    private bool _isClosed;

    public DedicatedThread(string name) => new Thread(Run) { Name = name, IsBackground = true }.Start();

    /// <summary>Runs the work after everything that was queued before.</summary>
    public Task<T> RunAsync<T>(Func<T> work)
    {
        var done = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        Enqueue(() =>
        {
            try
            {
                done.SetResult(work());
            }
            catch (Exception ex)
            {
                // Passed to the caller that awaits the task.
                done.SetException(ex);
            }
        });
        return done.Task;
    }

    /// <summary>
    /// Runs the action once, after this thread has been idle for two seconds. Replaces any earlier action. Call it only
    /// from this thread.
    /// </summary>
    /// <param name="action">The action, or null to run nothing. It must not throw.</param>
    public void RunWhenIdle(Action? action) => _whenIdle = action;

    public async ValueTask DisposeAsync()
    {
        lock (_lock)
        {
            _isClosed = true;
            Monitor.Pulse(_lock);
        }

        await _ended.Task;
    }

    private void Enqueue(Action work)
    {
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_isClosed, this);
            _work.Enqueue(work);
            Monitor.Pulse(_lock);
        }
    }

    private void Run()
    {
        while (Dequeue() is { } work)
            work();
        _ended.SetResult();
    }

    /// <returns>Null when the thread is closed and the queue is empty.</returns>
    private Action? Dequeue()
    {
        // A BlockingCollection would poll dozens of times for more work before it sleeps, after each commit.
        lock (_lock)
        {
            while (_work.Count == 0)
            {
                if (_isClosed)
                    return null;
                if (!Monitor.Wait(_lock, _whenIdle is null ? Timeout.InfiniteTimeSpan : IdleTimeout))
                    return Interlocked.Exchange(ref _whenIdle, null);
            }

            return _work.Dequeue();
        }
    }
}
