using Gantry.Model.Services;

namespace Gantry.Worker.StateFiles;

/// <summary>The restarts of a task that count towards its restart policy. Pure.</summary>
/// <param name="Consecutive">The restarts since a container of the slot last ran for a minute.</param>
/// <param name="Times">When the restarts within the policy's window were made.</param>
internal sealed record LocalRestartHistory(int Consecutive, IReadOnlyList<DateTimeOffset> Times)
{
    /// <summary>The worker does not know when the manager's restarts were, and assumes the latest possible time.</summary>
    public static LocalRestartHistory FromManager(int restartCount, DateTimeOffset startedAt) =>
        new(restartCount, [.. Enumerable.Repeat(startedAt, restartCount)]);

    /// <returns>The history with one more restart; null if the policy allows no further attempt.</returns>
    public LocalRestartHistory? TryAdd(RestartPolicy policy, TimeSpan uptime, DateTimeOffset exitedAt)
    {
        var consecutive = uptime >= RestartPolicy.BackoffResetUptime ? 0 : Consecutive;
        var recent = Times.Where(at => exitedAt - at <= policy.Window).ToList();
        return (policy.Window > TimeSpan.Zero ? recent.Count : consecutive) >= policy.MaxAttempts
            ? null
            : new LocalRestartHistory(consecutive + 1, [.. recent, exitedAt]);
    }
}
