using Gantry.Cli.Output;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Cluster.Nodes;

/// <summary>
/// Follows the drain of a node until no task is left on it, and prints once for each task what it is waiting for.
/// </summary>
internal sealed class NodeDrainMonitor(CommandContext context, NodeItem node)
{
    private readonly ApiRequest<ListResponse<DrainBlockingTask>> _blockers = NodeApi.ListDrainBlockers.Bind(
        node.Id.ToString()
    );
    private readonly SortedDictionary<string, DrainBlockingTask> _remaining = [];
    private readonly Dictionary<string, string> _reported = [];

    /// <summary>The tasks still on the node, then those that have left it but have no new node yet.</summary>
    public IReadOnlyList<DrainBlockingTask> Left =>
        [.. _remaining.Values.OrderBy(t => t.IsGone).ThenBy(t => t.Task, StringComparer.Ordinal)];

    /// <returns>Completes when the node is empty.</returns>
    /// <exception cref="CliException">Somebody has cancelled the drain, or the server has closed the stream.</exception>
    public async Task RunAsync(CancellationToken ct)
    {
        await foreach (var update in context.Api.WatchAsync(_blockers, ct))
        {
            if (update.List is { } all)
                Apply(all);
            else if (update.Change is { } change)
                Apply(change);
            if (_remaining.Values.Any(t => t.IsStaying))
                throw new CliException(
                    ExitCode.Conflict,
                    $"The drain of {node.Name} was cancelled before the node was empty.",
                    "See who has changed the node: gantry events --since 10m"
                );
            Print();
            if (_remaining.Values.All(t => t.IsGone))
                return;
        }

        throw new CliException(
            ExitCode.Error,
            $"The server closed the event stream of node {node.Name} before the node was empty.",
            $"Follow the drain again with: gantry node drain {node.Name}"
        );
    }

    /// <summary>Fetches the remaining tasks; returns the last known ones if the server cannot be reached.</summary>
    public async Task<IReadOnlyList<DrainBlockingTask>> RefreshAsync(CancellationToken ct)
    {
        try
        {
            Apply(await context.Api.CallAsync(_blockers, ct));
        }
        catch (CliException)
        {
            // The timeout is the important message, and does not depend on the server.
        }

        return Left;
    }

    private void Apply(ListResponse<DrainBlockingTask> list)
    {
        _remaining.Clear();
        foreach (var task in list.Items)
            _remaining[task.Id.ToString()] = task;
    }

    private void Apply(WatchEvent<DrainBlockingTask> change)
    {
        if (change.Item is { } task)
            _remaining[change.Id] = task;
        else
            _remaining.Remove(change.Id);
    }

    private void Print()
    {
        if (context.IsQuiet)
            return;
        foreach (var task in Left.Where(t => !t.IsGone && _reported.GetValueOrDefault(t.Task) != t.Why))
        {
            _reported[task.Task] = task.Why;
            context.Printer.WriteLine($"{task.Task}: {task.Why}");
        }

        context.Printer.Flush();
    }
}
