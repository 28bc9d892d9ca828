namespace Gantry.Worker.Docker;

/// <summary>A pull shared by all tasks that wait for it. Cancelled when none of them waits any more.</summary>
internal sealed class SharedImagePull(Func<Action<string>, CancellationToken, Task> pull) : IDisposable
{
    private readonly CancellationTokenSource _abandoned = new();
    private readonly List<Action<string>> _listeners = [];
    private Task? _running;
    private string? _reported;

    public Task Done => _running ?? Task.CompletedTask;

    public bool IsAbandoned => _abandoned.IsCancellationRequested;

    /// <summary>Call only under the owner's lock, as with <see cref="Unsubscribe"/>.</summary>
    public void Join(Action<string> progress)
    {
        lock (_listeners)
        {
            _listeners.Add(progress);
            if (_reported is { } text)
                progress(text);
        }

        _running ??= pull(Report, _abandoned.Token);
    }

    public void Unsubscribe(Action<string> progress)
    {
        lock (_listeners)
        {
            _listeners.Remove(progress);
            if (_listeners.Count > 0 || Done.IsCompleted)
                return;
        }

        _abandoned.Cancel();
    }

    public void Dispose() => _abandoned.Dispose();

    private void Report(string text)
    {
        lock (_listeners)
        {
            _reported = text;
            foreach (var listener in _listeners)
                listener(text);
        }
    }
}
