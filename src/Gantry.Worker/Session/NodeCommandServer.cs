using System.Text.Json;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;
using Gantry.Wire;
using Gantry.Worker.Commands;
using Microsoft.Extensions.Logging;

namespace Gantry.Worker.Session;

/// <summary>Opens each stream that the manager requests, and runs the command that arrives on it.</summary>
internal sealed partial class NodeCommandServer(
    IManagerClient managerClient,
    NodeId node,
    NodeCommandTable commands,
    bool refusesOperations,
    ILogger<NodeCommandServer> log
)
{
    /// <summary>Returns when the stream has ended. Never throws.</summary>
    public async Task ServeAsync(string streamId, CancellationToken ct)
    {
        NodeCommand? command = null;
        try
        {
            await using var stream = await managerClient.OpenStreamAsync(node, streamId, ct);
            if ((command = await AcceptAsync(stream, ct)) is StreamCommand)
            {
                await new NodeCommandResponse().WriteAsync(stream, ct);
                await commands.RunAsync(command, new NodeCall(stream, ct));
            }
            else if (command is not null)
            {
                await RespondAsync(command, stream, ct);
            }
        }
        catch (OperationCanceledException)
        {
            // The session has ended, or the manager has cancelled the call.
        }
        catch (Exception ex)
        {
            // Loop boundary: a broken stream, usually because its reader disconnected, must not affect the others.
            LogBroken(command?.GetType().Name ?? "unknown", ex.Message);
        }
    }

    /// <returns>Null if there is no command to run.</returns>
    private async Task<NodeCommand?> AcceptAsync(Stream stream, CancellationToken ct)
    {
        NodeCommandResponse refusal;
        try
        {
            var command = JsonWithoutDefaults.Read<NodeCommand>(await stream.ReadFrameAsync(ct));
            if (!refusesOperations || command is not IOperationCommand)
                return command;

            refusal = new()
            {
                Problem =
                    "It was started with '--node-operations refuse'. Restart it without that option to allow operations.",
                IsRefused = true,
            };
        }
        catch (IOException)
        {
            // The manager closes a stream unused to test whether this worker is connected.
            return null;
        }
        catch (Exception ex) when (ex is JsonException or NotSupportedException)
        {
            refusal = new() { Problem = $"It cannot read the command, and may need an upgrade: {ex.Message}" };
        }

        await refusal.WriteAsync(stream, ct);
        return null;
    }

    private async Task RespondAsync(NodeCommand command, Stream stream, CancellationToken ct)
    {
        using var callCts = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var closed = CancelWhenClosedAsync();
        NodeCommandResponse response;
        try
        {
            response = await commands.RunAsync(command, new NodeCall(stream, callCts.Token));
        }
        catch (Exception ex) when (!callCts.IsCancellationRequested)
        {
            // Boundary: the caller must learn why, whatever the cause.
            response = new() { Problem = ex.Message, IsTransient = IsTransient(ex) };
        }

        // The manager closes the stream when it has read the response.
        await response.WriteAsync(stream, ct);
        await closed;

        async Task CancelWhenClosedAsync()
        {
            Task read = stream.ReadAsync(new byte[1], ct).AsTask();
            await read.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await callCts.CancelAsync();
        }
    }

    private static bool IsTransient(Exception failure) =>
        failure
            is not (
                NodeOperationException { IsTransient: false }
                or InvalidDataException
                or UnauthorizedAccessException
                or JsonException
            );

    [LoggerMessage(LogLevel.Warning, "A call from the manager ({Command}) ended unexpectedly: {Reason}")]
    private partial void LogBroken(string command, string reason);
}
