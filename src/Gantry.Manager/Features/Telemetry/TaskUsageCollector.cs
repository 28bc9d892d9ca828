using System.Text.Json;
using Gantry.Manager.Operations;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Tasks;
using Gantry.Model.Wire;

namespace Gantry.Manager.Features.Telemetry;

/// <summary>Collects the current resource usage of running tasks, querying all their nodes in parallel.</summary>
internal sealed class TaskUsageCollector(StateStore store, WorkerStreamOpener streams, TimeProvider time)
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(3);

    /// <returns>What was received in time, and the nodes whose data is missing or incomplete.</returns>
    public async Task<ListResponse<TaskResourceUsage>> ReadAsync(IReadOnlyList<ServiceTask> tasks, CancellationToken ct)
    {
        var state = store.Current;

        // A worker identifies a task by its id or by its name.
        var names = new Dictionary<string, string>();
        foreach (var task in tasks)
            names[task.Id.ToString()] = names[task.Name] = TaskSlotQueries.GetName(state, task);

        using var timeoutCts = new CancellationTokenSource(RequestTimeout, time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, timeoutCts.Token);
        var nodes = tasks
            .Select(t => t.NodeId)
            .OfType<NodeId>()
            .Distinct()
            .Select(id => state.Find(id))
            .OfType<Node>()
            .OrderBy(n => n.Name, StringComparer.Ordinal);
        var readings = await Task.WhenAll(nodes.Select(n => ReadAsync(n, linkedCts.Token)));
        ct.ThrowIfCancellationRequested();

        var usages =
            from usage in readings.SelectMany(r => r.Usages)
            where names.ContainsKey(usage.Task)
            select usage with
            {
                Task = names[usage.Task],
            } into named
            orderby named.Task
            select named;
        List<NodeQueryFailure> missing = [.. readings.Select(r => r.Missing).OfType<NodeQueryFailure>()];
        return new ListResponse<TaskResourceUsage>([.. usages], state.Revision.ToString())
        {
            Missing = missing.Count > 0 ? missing : null,
        };
    }

    private async Task<NodeUsageReading> ReadAsync(Node node, CancellationToken ct)
    {
        // Do not wait for a worker that is known to be unreachable.
        var usages = new List<TaskResourceUsage>();
        if (node.State is NodeState.Down or NodeState.Unknown)
            return Without(
                $"Node {node.Name} is unreachable. Run 'gantry node ls' to see how long it has been unreachable."
            );
        try
        {
            await using var stream = await streams.OpenAsync(
                node.Id,
                id => new WorkerStreamRequest(id, WorkerStreamType.Usage),
                ct
            );
            using var reader = new StreamReader(stream);
            while (await reader.ReadLineAsync(ct) is { } text)
            {
                if (
                    text.Length > 0
                    && JsonSerializer.Deserialize(text, ApiJsonContext.Default.TaskResourceUsage) is { } usage
                )
                    usages.Add(usage with { Node = node.Name });
            }

            return new NodeUsageReading(usages, Missing: null);
        }
        catch (Exception ex) when (ex is WorkerConnectionException or IOException)
        {
            return Without(ex.Message);
        }
        catch (OperationCanceledException)
        {
            return Without(
                $"Node {node.Name} did not respond within {RequestTimeout.TotalSeconds:0} s. Check its state with 'gantry node ls'."
            );
        }

        // Keep the readings that arrived before the failure.
        NodeUsageReading Without(string reason) => new(usages, new NodeQueryFailure(node.Name, reason));
    }

    private sealed record NodeUsageReading(IReadOnlyList<TaskResourceUsage> Usages, NodeQueryFailure? Missing);
}
