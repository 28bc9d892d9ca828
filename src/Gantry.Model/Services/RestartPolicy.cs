using Gantry.Model.Threading;

namespace Gantry.Model.Services;

/// <summary>How a slot is refilled after its task ended.</summary>
/// <param name="Delay">Minimum wait before a restart; the crash-loop back-off may be longer.</param>
/// <param name="MaxAttempts">Maximum restarts within <paramref name="Window"/>; null means no limit.</param>
/// <param name="Window">
/// Zero counts consecutive restarts: the count is reset once a task has been in service for a minute.
/// </param>
public sealed record RestartPolicy(
    RestartCondition Condition = RestartCondition.Any,
    TimeSpan Delay = default,
    int? MaxAttempts = null,
    TimeSpan Window = default
)
{
    /// <summary>This many restarts in a row are a crash loop.</summary>
    public const int CrashLoopRestarts = 3;

    public static readonly RestartPolicy Default = new();

    /// <summary>A task that ran this long was not in a crash loop: the count of consecutive restarts is reset.</summary>
    public static readonly TimeSpan BackoffResetUptime = TimeSpan.FromMinutes(1);

    /// <summary>A task that ran this long is restarted without back-off, as by Docker.</summary>
    private static readonly TimeSpan ImmediateRestartUptime = TimeSpan.FromSeconds(10);

    private static readonly Backoff RestartBackoff = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(60));

    // 1, 2, 4, 8, 16 and 32 s; from then on the longest.
    private const int BackoffSteps = 6;

    /// <summary>Returns the wait before a restart: the crash-loop back-off, but at least <see cref="Delay"/>.</summary>
    /// <param name="restartCount">The number of consecutive restarts, including this one.</param>
    public TimeSpan GetDelay(int restartCount)
    {
        var backOff = restartCount < 1 ? TimeSpan.Zero : RestartBackoff.GetDelay(restartCount - 1);
        return backOff > Delay ? backOff : Delay;
    }

    /// <summary>Like <see cref="GetDelay(int)"/>, for a task that has run for a known time.</summary>
    public TimeSpan GetDelay(int restartCount, TimeSpan uptime) =>
        uptime >= ImmediateRestartUptime ? Delay : GetDelay(restartCount);

    /// <summary>Returns how long a task that always fails at once takes to be restarted this often.</summary>
    public TimeSpan GetTotalDelay(int count)
    {
        var growing = Enumerable.Range(1, Math.Min(count, BackoffSteps)).Sum(i => GetDelay(i).TotalSeconds);
        var seconds = growing + (Math.Max(0, count - BackoffSteps) * GetDelay(BackoffSteps + 1).TotalSeconds);
        return seconds < TimeSpan.MaxValue.TotalSeconds ? TimeSpan.FromSeconds(seconds) : TimeSpan.MaxValue;
    }
}
