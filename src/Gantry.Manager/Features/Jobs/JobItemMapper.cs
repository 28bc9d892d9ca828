using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Jobs;
using Gantry.Model.Services;

namespace Gantry.Manager.Features.Jobs;

/// <summary>Converts a job to its API representation. Pure.</summary>
internal static class JobItemMapper
{
    public static JobItem Of(Snapshot state, Service service, DateTimeOffset now)
    {
        var last = state.RunsOf(service.Id).LastOrDefault();
        var cron = service.Spec.Cron;
        var next = cron is null || service.IsCronSuspended || service.IsStopped ? null : NextOf(service, cron, now);
        return new JobItem(
            service.Id,
            service.Stack,
            service.Name,
            service.FullName,
            StateOf(state, service),
            cron?.Schedule,
            cron is null ? null : cron.TimeZone ?? "UTC",
            service.IsCronSuspended,
            next,
            last)
        {
            ClockChangeRuns = next is null || cron is null ? [] : CronSchedule.Of(cron)?.RunsAtClockChange(now) ?? [],
        };
    }

    public static string StateOf(Snapshot state, Service service) =>
        JobRunQueries.Newest(state, service) is { } run ? run.State.ToString().ToLowerInvariant() : "waiting";

    private static DateTimeOffset? NextOf(Service service, CronPolicy cron, DateTimeOffset now)
    {
        // A time before the schedule was first seen has no run, even if its delay is not over yet.
        var delay = JobRunQueries.DelayOf(service, cron);
        var start = service.CronStart?.At ?? now;
        return CronSchedule.Of(cron)?.Next(start > now - delay ? start : now - delay) + delay;
    }
}
