using Gantry.Testing;

namespace Gantry.SimulatedTests.Simulation;

/// <summary>One machine's view of the virtual time. Like real timers, its timers fire on the thread pool.</summary>
internal sealed class MachineClock(ManualTime time) : TimeProvider
{
    /// <summary>How far its date and time are ahead. Timers and measured durations are not affected.</summary>
    public TimeSpan Skew { get; set; }

    public override long TimestampFrequency => time.TimestampFrequency;

    public override DateTimeOffset GetUtcNow() => time.GetUtcNow() + Skew;

    public override long GetTimestamp() => time.GetTimestamp();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        new PoolTimer(time, () => callback(state), dueTime, period);

    /// <summary>As with a real timer, no callback runs after <see cref="DisposeAsync"/> has completed.</summary>
    private sealed class PoolTimer : ITimer
    {
        private readonly Lock _lock = new();
        private readonly ITimer _timer;
        private Task? _callbacks = Task.CompletedTask;

        public PoolTimer(ManualTime time, Action callback, TimeSpan dueTime, TimeSpan period) =>
            _timer = time.CreateTimer(_ => Fire(callback), null, dueTime, period);

        public bool Change(TimeSpan dueTime, TimeSpan period) => _timer.Change(dueTime, period);

        public void Dispose() => _timer.Dispose();

        public ValueTask DisposeAsync()
        {
            Dispose();
            lock (_lock)
                return new(Interlocked.Exchange(ref _callbacks, null) ?? Task.CompletedTask);
        }

        private void Fire(Action callback)
        {
            lock (_lock)
                _callbacks = _callbacks is null ? null : Task.WhenAll(_callbacks, Task.Run(callback));
        }
    }
}
