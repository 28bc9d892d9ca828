namespace Gantry.Store;

/// <summary>
/// The clock for a manager's decisions and stored timestamps. Timestamps are compared to tell older from newer, so it
/// never runs backwards: if the machine's clock is set back, it runs slightly slower until that has caught up. If the
/// clock is set forward, it follows at once and reports it, because measured durations are no longer reliable.
/// </summary>
internal sealed class MonotonicClock : TimeProvider
{
    /// <summary>
    /// If a stored time is further ahead than this, the clock was badly wrong and the stored time is ignored.
    /// Certificates are backdated by more than this.
    /// </summary>
    private static readonly TimeSpan MaxClockLead = TimeSpan.FromHours(12);

    /// <summary>
    /// Time servers constantly make corrections smaller than this, and no wait needs to be more exact.
    /// </summary>
    private static readonly TimeSpan JumpThreshold = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The clock's speed while it catches up: an hour is made up for in ten, and no wait takes noticeably longer.
    /// </summary>
    private const double CatchUpRate = 0.9;

    private readonly TimeProvider _systemClock;
    private readonly Lock _lock = new();
    private long _readAt;
    private DateTimeOffset _now;
    private DateTimeOffset _runsSince;
    private DateTimeOffset? _leadsSince;

    /// <param name="stored">The newest time stored by an earlier run.</param>
    public MonotonicClock(TimeProvider systemClock, DateTimeOffset stored)
    {
        _systemClock = systemClock;
        _readAt = systemClock.GetTimestamp();
        var now = systemClock.GetUtcNow();
        _now = stored > now && stored - now <= MaxClockLead ? stored : now;
        _runsSince = _now;
    }

    public static MonotonicClock FromSnapshot(Snapshot state, TimeProvider systemClock) =>
        new(
            systemClock,
            state
                .Tasks.SelectMany(t => new[] { t.CreatedAt, t.EndedAt ?? t.CreatedAt })
                .Concat(state.Deployments.Select(d => d.CreatedAt))
                .Concat(state.JobRuns.Select(r => r.CreatedAt))
                .DefaultIfEmpty()
                .Max()
        );

    /// <summary>
    /// Start of the period without clock changes or interruptions. Durations that began earlier are unreliable.
    /// </summary>
    public DateTimeOffset RunsSince
    {
        get
        {
            lock (_lock)
                return _runsSince;
        }
    }

    /// <summary>The machine's clock, which schedules follow.</summary>
    public TimeProvider Wall => _systemClock;

    /// <summary>How far this clock is ahead of the machine's; zero if that is too little to matter.</summary>
    public TimeSpan Lead =>
        GetUtcNow() - _systemClock.GetUtcNow() is var lead && lead > JumpThreshold ? lead : TimeSpan.Zero;

    /// <summary>The machine's time when the <see cref="Lead"/> was first seen; null if there is none.</summary>
    public DateTimeOffset? LeadsSince
    {
        get
        {
            lock (_lock)
                return _leadsSince;
        }
    }

    public override long TimestampFrequency => _systemClock.TimestampFrequency;

    public override DateTimeOffset GetUtcNow()
    {
        lock (_lock)
        {
            var passed = _systemClock.GetElapsedTime(_readAt);
            _readAt = _systemClock.GetTimestamp();
            var there = _systemClock.GetUtcNow();
            var slowed = _now + (passed * CatchUpRate);
            _leadsSince = slowed - there > JumpThreshold ? _leadsSince ?? there : null;
            if (there < slowed && slowed - there <= MaxClockLead)
                return _now = slowed;
            if (there < slowed || there - _now - passed > JumpThreshold)
                _runsSince = there;
            return _now = there;
        }
    }

    public override long GetTimestamp() => _systemClock.GetTimestamp();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        _systemClock.CreateTimer(callback, state, dueTime, period);
}
