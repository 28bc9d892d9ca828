using System.Globalization;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Jobs;
using Gantry.Model.Services;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Jobs;

/// <summary>Defines the watchable lists for jobs, and the changes that affect them.</summary>
internal static class JobLists
{
    /// <param name="stack">The stack to list, or null for all stacks.</param>
    public static WatchableList<JobItem> Create(string? stack, bool isScheduled, TimeProvider time) =>
        new(
            state =>
                (
                    stack is null
                        ? state.Services.OrderBy(s => s.FullName, StringComparer.Ordinal)
                        : state.GetServices(stack)
                )
                    .Where(s => IsJob(s, isScheduled))
                    .Select(s => JobItemMapper.ToItem(state, s, time.GetUtcNow())),
            item => item.Id.ToString(),
            (state, id) =>
                state.Find(ServiceId.Parse(id)) is { } service && IsJob(service, isScheduled)
                    ? JobItemMapper.ToItem(state, service, time.GetUtcNow())
                    : null,
            (_, change) =>
                change switch
                {
                    ObjectChange.Of<Service> { Latest: var service } when (stack is null || service.Stack == stack) =>
                    [
                        service.Id.ToString(),
                    ],
                    ObjectChange.Of<JobRun> { Latest: var run } when (stack is null || run.Stack == stack) =>
                    [
                        run.ServiceId.ToString(),
                    ],
                    _ => [],
                }
        )
        {
            PartFor = (_, item, caller) => caller.CanSee(item.Stack) ? item : null,
        };

    public static WatchableList<JobRun> CreateRunList(ServiceId service) =>
        new(
            state => state.GetRuns(service),
            run => $"{run.Number}",
            (state, number) => state.FindRun(service, int.Parse(number, CultureInfo.InvariantCulture)),
            (_, change) =>
                change is ObjectChange.Of<JobRun> { Latest: var run } && run.ServiceId == service
                    ? [$"{run.Number}"]
                    : []
        );

    private static bool IsJob(Service service, bool isScheduled) =>
        service.Spec.Mode.IsJob && (!isScheduled || service.Spec.Cron is not null);
}
