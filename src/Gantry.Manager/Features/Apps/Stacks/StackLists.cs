using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.Model.Jobs;
using Gantry.Model.Nodes;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>Defines the watchable lists for stacks, and the changes that affect them.</summary>
internal static class StackLists
{
    public static WatchableList<StackItem> Create() =>
        new(
            state => state.Stacks.Select(s => StackItemMapper.ToItem(state, s)),
            item => item.Name,
            (state, name) => state.FindStack(name) is { } stack ? StackItemMapper.ToItem(state, stack) : null,
            (state, change) =>
                change switch
                {
                    ObjectChange.Of<Stack> stack => [stack.Latest.Name],
                    ObjectChange.Of<Service> service => [service.Latest.Stack],
                    ObjectChange.Of<ServiceTask> task => [task.Latest.Stack],
                    ObjectChange.Of<Deployment> deployment => [deployment.Latest.Stack],
                    ObjectChange.Of<JobRun> run => [run.Latest.Stack],
                    ObjectChange.Of<StoredFileAnswers> answers => [answers.Latest.Stack],
                    ObjectChange.Of<Node> node => state.GetAffectedTasks(node).Select(task => task.Stack),
                    _ => [],
                }
        )
        {
            PartFor = (_, item, caller) => caller.CanSee(item.Name) ? item : null,
        };

    public static WatchableList<StackRevisionItem> CreateRevisionList(string stack) =>
        new(
            state => StackItemMapper.ListRevisions(state, stack),
            item => $"{item.Revision}",
            (state, id) => StackItemMapper.ListRevisions(state, stack).FirstOrDefault(r => $"{r.Revision}" == id),
            (state, change) =>
                change is ObjectChange.Of<StackRevision> or ObjectChange.Of<Deployment>
                    ? StackItemMapper.ListRevisions(state, stack).Select(r => $"{r.Revision}")
                    : []
        );
}
