using Gantry.Wire;

namespace Gantry.Worker.Tasks;

/// <summary>Tracks the last contact with a manager. The worker's start counts as a contact.</summary>
internal sealed class ManagerContactTracker(TimeProvider time)
{
    public static readonly TimeSpan DefaultHeartbeatInterval = TimeSpan.FromSeconds(1);

    /// <summary>How long a node that has booted tries to reach a manager before it starts what it ran.</summary>
    public static readonly TimeSpan BootTimeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan MinResponseTimeout = TimeSpan.FromSeconds(5);

    private readonly long _startedAt = time.GetTimestamp();
    private volatile bool _hasHadContact;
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

    /// <summary>How long a manager may be silent before its connection is replaced: two heartbeats, and at least 5 s.</summary>
    public TimeSpan ResponseTimeout =>
        2 * HeartbeatEvery > MinResponseTimeout ? 2 * HeartbeatEvery : MinResponseTimeout;

    public TimeSpan Silence => time.GetElapsedTime(Volatile.Read(ref _lastContactAt));

    /// <summary>
    /// Whether two heartbeats went unanswered. The manager does not notice a missing node any sooner.
    /// </summary>
    public bool IsCutOff => Silence > 2 * HeartbeatEvery;

    /// <summary>Whether a manager has refused this node since the last contact, for example after its removal.</summary>
    public bool IsRefused => _isRefused;

    public bool HasHadContact => _hasHadContact;

    /// <summary>Whether this process is younger than <see cref="BootTimeout"/>.</summary>
    public bool IsBooting => time.GetElapsedTime(_startedAt) < BootTimeout;

    /// <summary>The time between the last contact of the previous process and the start of this one.</summary>
    public TimeSpan SilenceBeforeStart { private get; init; }

    /// <summary>Like <see cref="Silence"/>, but not reset by a restart of the worker.</summary>
    public TimeSpan TotalSilence => _hasHadContact ? Silence : Silence + SilenceBeforeStart;

    public void RecordContact()
    {
        Volatile.Write(ref _lastContactAt, time.GetTimestamp());
        (_isRefused, _hasHadContact) = (false, true);
    }

    public void RecordFailure(WorkerConnectionException failure) => _isRefused |= failure.IsRefused;
}
