namespace Gantry.EngineTests.Testing;

/// <summary>Polls a condition until a deadline, for state that has no change notification.</summary>
internal static class Eventually
{
    // Far above what anything takes, for a machine that is busy with other things too.
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    public static async Task HoldsAsync(Func<Task<bool>> condition, string claim, CancellationToken ct)
    {
        var time = TimeProvider.System;
        var start = time.GetTimestamp();
        while (!await condition())
        {
            Assert.True(
                time.GetElapsedTime(start) < Deadline,
                $"After {Deadline.TotalSeconds:0} s it was still not so: {claim}."
            );
            await Task.Delay(Interval, time, ct);
        }
    }
}
