using Gantry.Wire;

namespace Gantry.Worker.Session;

/// <summary>Tracks the last contact with a manager. The worker's start counts as a contact.</summary>
internal sealed class ManagerContactTracker(TimeProvider time)
{
    public static readonly TimeSpan DefaultHeartbeatInterval = TimeSpan.FromSeconds(1);

    private long _lastContactAt = time.GetTimestamp();
    private long _intervalTicks = DefaultHeartbeatInterval.Ticks;
    private volatile bool _isRefused;

    /// <summary>
    /// The heartbeat interval that the manager requests. Without other traffic, this is the time between contacts.
    /// </summary>
    public TimeSpan HeartbeatEvery
    {
        get => new(Volatile.Read(ref _intervalTicks));
        set => Volatile.Write(ref _intervalTicks, value.Ticks);
    }

    public TimeSpan Silence => time.GetElapsedTime(Volatile.Read(ref _lastContactAt));

    /// <summary>
    /// Whether two heartbeats went unanswered. The manager does not notice a missing node any sooner.
    /// </summary>
    public bool IsCutOff => Silence > 2 * HeartbeatEvery;

    /// <summary>Whether a manager has refused this node since the last contact, for example after its removal.</summary>
    public bool IsRefused => _isRefused;

    public void RecordContact()
    {
        Volatile.Write(ref _lastContactAt, time.GetTimestamp());
        _isRefused = false;
    }

    public void RecordFailure(WorkerConnectionException failure) => _isRefused |= failure.IsRefused;
}
