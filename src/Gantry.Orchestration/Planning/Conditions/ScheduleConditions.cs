using Gantry.Model.Api;
using Gantry.Model.Conditions;
using Gantry.Model.Jobs;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Orchestration.Planning.Conditions;

/// <summary>Derives why a scheduled job does not do its work, although no run has failed. Pure.</summary>
internal static class ScheduleConditions
{
    /// <summary>Fewer skipped or replaced runs in a row are what <c>overlap</c> is for.</summary>
    private const int MinLostRuns = 3;

    public static Condition? Find(Snapshot state, Service job)
    {
        if (job is not { FileSpec.Cron: { } cron, IsStopped: false } || job.IgnoresSchedule())
            return null;
        var runs = state.GetRuns(job.Id).ToList();
        return FindUnplacedTask(state, job)
            ?? FindBlockingRun(state, job, runs)
            ?? (cron.Overlap == CronOverlapPolicy.Replace ? FindReplacedRuns(job, runs) : null);
    }

    private static Condition? FindUnplacedTask(Snapshot state, Service job) =>
        state.GetTasks(job.Id).FirstOrDefault(task => task is { IsLive: true, Observed.IsUnschedulable: true })
            is { } task
            ? Create(
                job,
                ConditionReason.Unschedulable,
                $"Run {task.Run} cannot start: {task.Observed.Reason}",
                task.CreatedAt
            )
            : null;

    // Skipped runs are counted by their numbers, because the history may not keep them.
    private static Condition? FindBlockingRun(Snapshot state, Service job, List<JobRun> runs)
    {
        var blocking = runs.FindLast(run => run.State == JobRunState.Running) ?? runs.Find(run => !run.HasFinished);
        if (
            blocking is null
            || runs.FindLast(run => run.Trigger == JobTrigger.Cron) is not { State: JobRunState.Skipped } skipped
        )
            return null;

        var count = skipped.Number - blocking.Number;
        if (count > 0 && JobRunQueries.IsWaiting(state, blocking))
            return Create(
                job,
                ConditionReason.TasksNotReady,
                $"Run {blocking.Number} has not started, so later runs are skipped: {DescribeWait(state, blocking)}",
                blocking.CreatedAt
            );
        return count < MinLostRuns || skipped.CreatedAt < FindStartTime(state, blocking)
            ? null
            : Create(
                job,
                ConditionReason.Overdue,
                $"Run {blocking.Number} has not finished, so later runs are skipped.",
                blocking.CreatedAt
            ) with
            {
                Fix = $"Set x-gantry.job.deadline to end such runs. To end this one: gantry job cancel {job.FullName}",
            };
    }

    private static string? DescribeWait(Snapshot state, JobRun run) =>
        run.Reason ?? state.GetTasks(run.ServiceId).LastOrDefault(task => task.Run == run.Number)?.Observed.Reason;

    private static DateTimeOffset? FindStartTime(Snapshot state, JobRun run) =>
        state.GetTasks(run.ServiceId).Where(task => task.Run == run.Number).Min(task => task.InServiceSince);

    private static Condition? FindReplacedRuns(Service job, List<JobRun> runs)
    {
        var ended = runs.FindLast(run => run is { HasFinished: true, State: not JobRunState.Cancelled });
        return
            runs is [.., { State: JobRunState.Cancelled } replaced, { HasFinished: false }]
            && replaced.Number - (ended?.Number ?? 0) >= MinLostRuns
            ? Create(
                job,
                ConditionReason.Overdue,
                "Each run is replaced by the next before it has finished.",
                ended?.FinishedAt ?? job.CreatedAt
            ) with
            {
                Fix = $"Run it less often, or set overlap to forbid. To read its output: gantry logs {job.FullName}",
            }
            : null;
    }

    private static Condition Create(Service job, string reason, string message, DateTimeOffset since) =>
        ServiceConditions.Create(job, ConditionType.JobStalled, reason, message, since);
}
