using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Tasks;

/// <summary>Defines the watchable lists for tasks, and the changes that affect them.</summary>
internal static class TaskLists
{
    public static WatchableList<TaskItem> Create(TaskFilter filter) =>
        new(
            state => filter.Apply(state).Select(t => TaskItemMapper.ToItem(state, t)),
            item => item.Id.ToString(),
            (state, id) =>
                state.Find(TaskId.Parse(id)) is { } task && filter.IsVisible(state, task)
                    ? TaskItemMapper.ToItem(state, task)
                    : null,
            (state, change) =>
                change switch
                {
                    ObjectChange.Of<ServiceTask> { Latest: var task } when filter.Matches(task) => filter
                        .GetAffectedIds(state, task)
                        .Select(id => id.ToString()),
                    ObjectChange.Of<Node> node => state
                        .GetAffectedTasks(node)
                        .Where(filter.Matches)
                        .Select(task => task.Id.ToString()),
                    _ => [],
                }
        )
        {
            PartFor = (_, item, caller) => caller.CanSee(item.Stack) ? item : null,
        };
}
