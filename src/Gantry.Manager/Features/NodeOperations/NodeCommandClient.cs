using System.Text.Json;
using Gantry.Manager.Operations;
using Gantry.Manager.Orchestration.Volumes;
using Gantry.Manager.State;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;
using Gantry.Model.Nodes;
using Gantry.Model.Wire;

namespace Gantry.Manager.Features.NodeOperations;

/// <summary>Runs a command on a worker.</summary>
internal sealed class NodeCommandClient(StateStore store, WorkerStreamOpener streams)
{
    /// <param name="onOutput">Gets each line of output; null ignores it.</param>
    /// <exception cref="NodeOperationException">The command failed, or the node was lost. The message names the node.</exception>
    public async Task<NodeCommandResult> SendAsync(
        NodeId node,
        NodeCommand command,
        Func<string, Task>? onOutput,
        CancellationToken ct
    )
    {
        var name = store.Current.GetNodeName(node);
        using var commandCts = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var lost = CancelWhenLostAsync(node, commandCts.CancelAsync, commandCts.Token);
        try
        {
            var token = commandCts.Token;
            await using var stream = await streams.OpenAsync(node, id => new(id, WorkerStreamType.RunCommand), token);
            await new NodeCommandMessage { Command = command }.WriteAsync(stream, token);
            while (true)
            {
                var message = await NodeCommandMessage.ReadAsync(stream, token);
                if (message.Result is { } result)
                    return result;
                if (message.Problem is { } problem)
                    throw new NodeOperationException($"Node {name}: {problem}")
                    {
                        IsTransient = message.IsTransient,
                        IsRefused = message.IsRefused,
                    };
                if (message.Output is { } line && onOutput is not null)
                    await onOutput(line);
            }
        }
        catch (Exception ex)
            when (ex is WorkerConnectionException or IOException or JsonException or OperationCanceledException)
        {
            ct.ThrowIfCancellationRequested();
            throw new NodeOperationException(
                $"Node {name} did not answer. Check its state and its version with 'gantry node ls'.",
                ex
            )
            {
                IsTransient = true,
            };
        }
        finally
        {
            await commandCts.CancelAsync();
            await lost.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // A machine that loses power does not close its connection.
    private async Task CancelWhenLostAsync(NodeId node, Func<Task> cancel, CancellationToken ct)
    {
        await store.WaitUntilAsync(state => state.Find(node) is null or { State: NodeState.Down }, ct);
        await cancel();
    }
}
