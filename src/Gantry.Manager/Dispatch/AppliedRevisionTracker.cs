namespace Gantry.Manager.Dispatch;

/// <summary>Tracks which revisions' state a node has applied, from the versions that it acknowledges.</summary>
internal sealed class AppliedRevisionTracker
{
    private readonly Lock _lock = new();
    private readonly Queue<(long Version, long Revision)> _sent = [];
    private long _revision = -1;

    /// <summary>Whether the node has applied everything that was sent.</summary>
    public bool IsUpToDate
    {
        get
        {
            lock (_lock)
                return _sent.Count == 0;
        }
    }

    public void RecordSent(long version, long revision)
    {
        lock (_lock)
            _sent.Enqueue((version, revision));
    }

    /// <returns>False if the version was already acknowledged.</returns>
    public bool Acknowledge(long version)
    {
        lock (_lock)
        {
            var isNews = false;
            for (; _sent.TryPeek(out var oldest) && oldest.Version <= version; isNews = true)
                _revision = _sent.Dequeue().Revision;
            return isNews;
        }
    }

    public bool HasApplied(long revision)
    {
        lock (_lock)
            return _revision >= revision;
    }
}
