using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.Model.Ids;
using Gantry.Model.Jobs;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Services;

/// <summary>Defines the watchable lists for services, and the changes that affect them.</summary>
internal static class ServiceLists
{
    /// <param name="stack">The stack to list, or null for all stacks.</param>
    public static WatchableList<ServiceItem> Create(string? stack) =>
        new(
            state =>
                (
                    stack is null
                        ? state.Services.OrderBy(s => s.FullName, StringComparer.Ordinal)
                        : state.GetServices(stack)
                )
                    .Where(s => !JobRunQueries.IsFinishedCommand(state, s))
                    .Select(s => ServiceItemMapper.ToItem(state, s)),
            item => item.Id.ToString(),
            (state, id) =>
                state.Find(ServiceId.Parse(id)) is { } service && !JobRunQueries.IsFinishedCommand(state, service)
                    ? ServiceItemMapper.ToItem(state, service)
                    : null,
            (state, change) =>
                change switch
                {
                    ObjectChange.Of<Service> { Latest: var service } when (stack is null || service.Stack == stack) =>
                    [
                        service.Id.ToString(),
                    ],
                    ObjectChange.Of<ServiceTask> { Latest: var task } when (stack is null || task.Stack == stack) =>
                    [
                        task.ServiceId.ToString(),
                    ],
                    ObjectChange.Of<JobRun> { Latest: var run } when (stack is null || run.Stack == stack) =>
                    [
                        run.ServiceId.ToString(),
                    ],
                    ObjectChange.Of<Deployment> { Latest: var deployment }
                        when (stack is null || deployment.Stack == stack) => state
                        .GetServices(deployment.Stack)
                        .Where(s => deployment.Service is null || s.Name == deployment.Service)
                        .Select(s => s.Id.ToString()),
                    ObjectChange.Of<Node> node => state
                        .GetAffectedTasks(node)
                        .Where(task => stack is null || task.Stack == stack)
                        .Select(task => task.ServiceId.ToString()),
                    _ => [],
                }
        )
        {
            PartFor = (_, item, caller) => caller.CanSee(item.Stack) ? item : null,
        };
}
