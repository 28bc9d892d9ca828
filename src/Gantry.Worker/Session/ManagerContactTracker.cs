namespace Gantry.Worker.Session;

/// <summary>Tracks the last contact with a manager. The worker's start counts as a contact.</summary>
internal sealed class ManagerContactTracker(TimeProvider time)
{
    public static readonly TimeSpan DefaultHeartbeatInterval = TimeSpan.FromSeconds(1);

    private long _lastContactAt = time.GetTimestamp();
    private long _intervalTicks = DefaultHeartbeatInterval.Ticks;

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

    public void RecordContact() => Volatile.Write(ref _lastContactAt, time.GetTimestamp());
}
