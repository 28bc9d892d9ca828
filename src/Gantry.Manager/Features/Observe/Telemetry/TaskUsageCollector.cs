using Gantry.Manager.Changes;
using Gantry.Manager.NodeCalls;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Tasks;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Features.Observe.Telemetry;

/// <summary>Collects the current resource usage of running tasks, querying all their nodes in parallel.</summary>
internal sealed class TaskUsageCollector(StateStore store, NodeClient nodeClient)
{
    /// <returns>What was received in time, and the nodes whose data is missing.</returns>
    public async Task<ListResponse<TaskResourceUsage>> ReadAsync(IReadOnlyList<ServiceTask> tasks, CancellationToken ct)
    {
        var state = store.Current;

        // A worker identifies a task by its id or by its name.
        var names = new Dictionary<string, string>();
        foreach (var task in tasks)
            names[task.Id.ToString()] = names[task.Name] = TaskSlotQueries.GetName(state, task);

        var nodes = tasks.Select(t => t.NodeId).OfType<NodeId>().Distinct().Select(id => state.Find(id)).OfType<Node>();
        var results = await nodeClient.CallAsync(nodes, new NodeCommand.ReadTaskUsage(), ct);
        var usages =
            from result in results.Answers
            from usage in result.Answer
            where names.ContainsKey(usage.Task)
            select usage with
            {
                Task = names[usage.Task],
                Node = result.Node.Name,
            } into named
            orderby named.Task
            select named;
        List<NodeQueryFailure> missing =
        [
            .. results.Failures.Select(failure => new NodeQueryFailure(failure.Node.Name, failure.Error.Message)),
        ];
        return new ListResponse<TaskResourceUsage>([.. usages], state.Revision.ToString())
        {
            Missing = missing.Count > 0 ? missing : null,
        };
    }
}
