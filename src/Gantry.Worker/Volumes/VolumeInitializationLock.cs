namespace Gantry.Worker.Volumes;

/// <summary>The creation of the first container that mounts a volume. Others wait for its end.</summary>
internal sealed class VolumeInitializationLock
{
    private readonly Lock _lock = new();
    private TaskCompletionSource? _running;
    private bool _isOver;

    /// <returns>
    /// False if initialization is complete; true if the caller creates a container that may be the first, and must
    /// <see cref="End"/> it.
    /// </returns>
    public async Task<bool> BeginAsync(CancellationToken ct)
    {
        while (true)
        {
            Task other;
            lock (_lock)
            {
                if (_isOver)
                    return false;
                if (_running is null)
                {
                    _running = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                    return true;
                }

                other = _running.Task;
            }

            await other.WaitAsync(ct);
        }
    }

    public void End(bool isCreated)
    {
        TaskCompletionSource? ended;
        lock (_lock)
        {
            _isOver = isCreated;
            (ended, _running) = (_running, null);
        }

        ended?.SetResult();
    }
}
