using Gantry.Model.Services;
using Gantry.Model.Tasks;

namespace Gantry.Orchestration.Queries;

/// <summary>Derives from a worker's report when a task went in and out of service, and when it was restarted. Pure.</summary>
internal static class RestartRecorder
{
    private const int MaxRecorded = 10;

    /// <summary>Returns how many restarts in place lie between two states of a task.</summary>
    public static int CountNew(ServiceTask before, ServiceTask after) =>
        Math.Max(0, (after.Observed.LocalRestarts?.Count ?? 0) - (before.Observed.LocalRestarts?.Count ?? 0));

    /// <param name="task">The task with its new status.</param>
    public static ServiceTask Apply(ServiceTask before, ServiceTask task, DateTimeOffset now)
    {
        task = task with { ReservedAddresses = FindReservedAddresses(before, task) };
        if (CountNew(before, task) > 0)
        {
            var restart = new RecordedRestart(
                now,
                (before with { EndedAt = now }).TimeInService,
                IsInterruption: task.Observed.LocalRestarts is { InARow: 0 }
            );
            task = task with
            {
                Restarts = [.. (task.Restarts ?? []).Append(restart).TakeLast(MaxRecorded)],
                IsCrashLooping = task.RestartsInARow >= RestartPolicy.CrashLoopRestarts,
            };
        }

        if (task.Observed.RestartRequestedAt is null)
            task = task with { RestartVerdict = null };
        if (BeginsService(before, task))
            task = task with { InServiceSince = now };
        if (task.Observed.IsReady)
            return task with { OutOfServiceSince = null };
        return before.Observed.IsReady && !task.HasEnded ? task with { OutOfServiceSince = now } : task;
    }

    // A program that has only now opened its port has proved nothing yet.
    private static bool BeginsService(ServiceTask before, ServiceTask task) =>
        (
            task.IsInService
            && (task.InServiceSince is null || (before.Observed.IsPortClosed && !task.Observed.IsPortClosed))
        ) || (task.Observed.IsReady && task.RestartedAt > task.InServiceSince);

    private static IReadOnlyList<TaskAddress>? FindReservedAddresses(ServiceTask before, ServiceTask task) =>
        task.Observed.HasExited ? before.ReservedAddresses ?? before.Observed.Addresses : null;
}
