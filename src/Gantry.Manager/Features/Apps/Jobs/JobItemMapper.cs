using Gantry.Model.Api;
using Gantry.Model.Jobs;
using Gantry.Model.Services;
using Gantry.Orchestration.Planning.Conditions;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Jobs;

/// <summary>Converts a job to its API representation. Pure.</summary>
internal static class JobItemMapper
{
    public static JobItem ToItem(Snapshot state, Service service, DateTimeOffset now)
    {
        var last = state.GetRuns(service.Id).LastOrDefault();
        var cron = service.Spec.Cron;
        var next =
            cron is null || service.IgnoresSchedule() || service.IsStopped ? null : GetNextRunTime(service, cron, now);
        return new JobItem(
            service.Id,
            service.Stack,
            service.Name,
            service.FullName,
            GetState(state, service),
            cron?.Schedule,
            cron is null ? null : cron.TimeZone ?? "UTC",
            service.IgnoresSchedule(),
            next,
            last
        )
        {
            Labels = service.Spec.Labels,
            ClockChangeRuns =
                next is null || cron is null ? [] : CronSchedule.FromPolicy(cron)?.GetRunsAtClockChange(now) ?? [],
        };
    }

    public static string GetState(Snapshot state, Service service) =>
        ScheduleConditions.Find(state, service) is not null ? JobItem.Stalled
        : JobRunQueries.FindLatestRun(state, service) is { } run ? run.State.ToString().ToLowerInvariant()
        : "waiting";

    private static DateTimeOffset? GetNextRunTime(Service service, CronPolicy cron, DateTimeOffset now)
    {
        // A time before the schedule was first seen has no run, even if its delay is not over yet.
        var delay = JobRunQueries.GetJitter(service, cron);
        var start = service.CronStart?.At ?? now;
        return CronSchedule.FromPolicy(cron)?.GetNextOccurrence(start > now - delay ? start : now - delay) + delay;
    }
}
