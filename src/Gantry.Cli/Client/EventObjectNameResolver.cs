using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Events;

namespace Gantry.Cli.Client;

/// <summary>Looks up the names of nodes and tasks in events, which contain only their ids.</summary>
internal sealed class EventObjectNameResolver(ApiClient api)
{
    private Dictionary<string, string>? _nodes;
    private Dictionary<string, string> _tasks = [];

    /// <summary>Fetches names from the server if an event has an unknown node.</summary>
    public async Task LoadNamesAsync(IReadOnlyList<EventItem> events, CancellationToken ct)
    {
        if (
            _nodes is not null
            && events.All(e => e.Event.NodeId is not { } node || _nodes.ContainsKey(node.ToString()))
        )
            return;

        var nodes = await FetchNodesAsync(ct);
        var tasks = await api.CallAsync(TaskApi.List.WithQuery("all", true), ct);
        _nodes = nodes.ToDictionary(n => n.Id.ToString(), n => n.Name);
        _tasks = tasks.Items.ToDictionary(t => t.Id.ToString(), t => t.Name);
        foreach (var gone in events.Select(e => e.Event.NodeId?.ToString()).OfType<string>())
            _nodes.TryAdd(gone, "");
    }

    private async Task<IReadOnlyList<NodeItem>> FetchNodesAsync(CancellationToken ct)
    {
        try
        {
            return (await api.CallAsync(NodeApi.List, ct)).Items;
        }
        catch (CliException ex) when (ex.ExitCode == ExitCode.Unauthorised)
        {
            // Users with roles in single stacks may not see the nodes.
            return [];
        }
    }

    public IEnumerable<string> GetNodeNames(ClusterEvent clusterEvent) =>
        clusterEvent.NodeId is { } id && _nodes?.GetValueOrDefault(id.ToString()) is { Length: > 0 } name ? [name] : [];

    /// <returns>
    /// Includes the task's name in the event itself, which remains when the server has deleted the task.
    /// </returns>
    public IEnumerable<string> GetTaskNames(ClusterEvent clusterEvent)
    {
        if (clusterEvent.TaskId is not { } id)
            return [];
        var words = clusterEvent.Message.Split(": ", 2);
        IEnumerable<string> own =
            clusterEvent.Type.StartsWith("task.", StringComparison.Ordinal) && words.Length == 2 ? [words[0]] : [];
        return _tasks.GetValueOrDefault(id.ToString()) is { } name ? own.Append(name) : own;
    }
}
