using Gantry.Tests.Testing;

namespace Gantry.Tests.Cluster.Simulation;

/// <summary>One machine's view of the virtual time. Like real timers, its timers fire on the thread pool.</summary>
internal sealed class MachineClock(ManualTime time) : TimeProvider
{
    /// <summary>How far its date and time are ahead. Timers and measured durations are not affected.</summary>
    public TimeSpan Skew { get; set; }

    public override long TimestampFrequency => time.TimestampFrequency;

    public override DateTimeOffset GetUtcNow() => time.GetUtcNow() + Skew;

    public override long GetTimestamp() => time.GetTimestamp();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        time.CreateTimer(_ => ThreadPool.UnsafeQueueUserWorkItem(callback.Invoke, state), null, dueTime, period);
}
