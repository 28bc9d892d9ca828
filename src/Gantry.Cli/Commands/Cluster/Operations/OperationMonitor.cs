using System.Globalization;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.NodeOperations;

namespace Gantry.Cli.Commands.Cluster.Operations;

/// <summary>Follows the operations of one request until all have ended, and prints their progress.</summary>
internal sealed class OperationMonitor(CommandContext context, int batch)
{
    private readonly SortedDictionary<int, NodeOperationItem> _operations = [];
    private readonly TransferBar _bar = new(context.Printer);

    /// <summary>Leaves out the name and the final state of each operation, for a command that reports the result itself.</summary>
    public bool PrintsOnlyOutput { get; init; }

    /// <summary>Only this operation is printed and waited for. Null selects all.</summary>
    public int? Only { get; init; }

    /// <summary>Returns at once with <c>--detach</c>.</summary>
    /// <exception cref="CliException">An operation did not succeed, or the user stopped waiting.</exception>
    public async Task FollowAsync(CancellationToken ct)
    {
        if (context.Get(context.Common.Detach))
        {
            context.Printer.WriteLine(
                $"Operation {batch} is queued. Follow it with: gantry operation logs --follow {batch}"
            );
            return;
        }

        try
        {
            await WatchAsync(ct);
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            throw new CliException(
                ExitCode.Interrupted,
                "The operations continue in the background.",
                "List them with: gantry operation ls"
            );
        }

        if (
            _operations.Values.FirstOrDefault(operation => operation.State != NodeOperationState.Succeeded) is
            { } failed
        )
            throw new CliException(
                ExitCode.Error,
                $"Operation {failed.Id} ({failed.Type} of {failed.Subject}) did not succeed. {failed.Message}",
                GetHint(failed)
            );
    }

    private string GetHint(NodeOperationItem failed)
    {
        if (failed.Type == NodeOperationType.MoveVolume)
            return "The data is where it was. Run 'gantry volume move' again.";
        if (failed.Type is NodeOperationType.RestoreVolumes or NodeOperationType.FailOverVolume)
            return "No data was deleted. Fix the cause, and run the command again.";
        if (failed.Type == NodeOperationType.Reboot)
            return $"Check with 'gantry node ls' whether {failed.Node} is still drained. To go on, run: gantry operation retry {failed.Id}";
        if (failed.Type == NodeOperationType.UndoImport)
            return $"Check with 'gantry ps' and 'docker ps' whether the services run. To go on, run: gantry operation retry {failed.Id}";
        if (failed.Type != NodeOperationType.Import)
            return $"Fix the cause, then run: gantry operation retry {failed.Id}";

        var rollback = _operations.Values.FirstOrDefault(other =>
            other.IsRollback && other.DependsOn.Contains(failed.Id)
        );
        return rollback is { State: not NodeOperationState.Succeeded }
            ? $"Its rollback has failed too, so services may be down. {rollback.Message} Then run: gantry operation retry {rollback.Id}"
            : "The old services run as before, and no volume was deleted.";
    }

    /// <summary>Returns when all operations have ended, whether or not they succeeded.</summary>
    public async Task WatchAsync(CancellationToken ct)
    {
        var request = OperationApi.List.WithQuery("batch", batch);
        await foreach (var update in context.Api.WatchAsync(request, ct))
        {
            if (update.List is { } all)
                Apply(all.Items);
            else if (update.Change is { } change)
                Apply(change);

            context.Printer.Flush();
            if (_operations.Values.All(operation => operation.EndedAt is not null))
                return;
        }

        throw new CliException(
            ExitCode.Error,
            "The server closed the event stream before the operations ended.",
            "List them with: gantry operation ls"
        );
    }

    private void Apply(IReadOnlyList<NodeOperationItem> all)
    {
        foreach (var removed in _operations.Keys.Except(all.Select(operation => operation.Id)).ToList())
            _operations.Remove(removed);
        foreach (var operation in all)
            Apply(operation);
    }

    private void Apply(WatchEvent<NodeOperationItem> change)
    {
        if (change.Item is { } operation)
            Apply(operation);
        else
            _operations.Remove(int.Parse(change.Id, CultureInfo.InvariantCulture));
    }

    private void Apply(NodeOperationItem operation)
    {
        if (operation.Id != (Only ?? operation.Id))
            return;

        var before = _operations.GetValueOrDefault(operation.Id);
        _operations[operation.Id] = operation;
        if (context.IsQuiet)
            return;
        _bar.Show(null);
        var prefix = PrintsOnlyOutput
            ? ""
            : $"{operation.Id} {operation.Type}{(operation.Node is { } node ? $" on {node}" : "")}: ";
        foreach (var line in GetNewLines(before, operation))
            context.Printer.WriteLine(TerminalTextSanitizer.Sanitize(prefix + line));
        _bar.Show(operation.Progress);
    }

    private List<string> GetNewLines(NodeOperationItem? before, NodeOperationItem operation)
    {
        var lines = operation.Output.Skip(before?.Output.Count ?? 0).ToList();
        if (
            operation is { EndedAt: null, Message: { } message }
            && message != before?.Message
            && operation.DependsOn.All(id => _operations.GetValueOrDefault(id)?.EndedAt is not null)
        )
            lines.Add(message);
        if (!PrintsOnlyOutput && operation.EndedAt is not null && before?.EndedAt is null)
            lines.Add($"{operation.State}.");
        return lines;
    }
}
