using Gantry.Testing;

namespace Gantry.SimulatedTests.Simulation;

/// <summary>
/// The time of a <see cref="TestCluster"/>. It moves to the next timer whenever nothing is left to do, so work takes no
/// time, however slow the machine is.
/// </summary>
internal sealed class VirtualTime
{
    /// <summary>Timers fire up to this much late, so that those that are close together share a step.</summary>
    private static readonly TimeSpan Resolution = TimeSpan.FromMilliseconds(50);

    public ManualTime Clock { get; } = new();

    /// <param name="isDone">Called after each step, while nothing else runs.</param>
    /// <returns>False if the limit has passed first.</returns>
    public Task<bool> AdvanceUntilAsync(Func<bool> isDone, TimeSpan limit)
    {
        // The test must not continue on the thread that moves the clock.
        const TaskCreationOptions Options =
            TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously;
        return Task.Factory.StartNew(
            () => AdvanceUntil(isDone, limit),
            CancellationToken.None,
            Options,
            TaskScheduler.Default
        );
    }

    private bool AdvanceUntil(Func<bool> isDone, TimeSpan limit)
    {
        using var threads = new IdleDetector();
        while (true)
        {
            threads.WaitUntilIdle();
            if (isDone())
                return true;
            if (limit <= TimeSpan.Zero)
                return false;
            var next = Resolution * Math.Ceiling((Clock.UntilNextTimer ?? limit) / Resolution);
            var step = TimeSpan.FromTicks(Math.Clamp(next.Ticks, 0, limit.Ticks));
            Clock.Pause(step);
            limit -= step;
        }
    }
}
