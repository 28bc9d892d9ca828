using System.Text;
using System.Text.Json;
using Gantry.Manager.NodeCalls;
using Gantry.Model.Api;
using Gantry.Model.NodeOperations;
using Gantry.Model.Tasks;
using Gantry.Wire;

namespace Gantry.Manager.Changes;

/// <summary>Runs a command in a task's container on behalf of the manager.</summary>
internal static class TaskCommandRunner
{
    private const int MaxErrorLength = 500;

    /// <param name="output">Receives the standard output.</param>
    /// <returns>Why the command failed, for display; null if it succeeded.</returns>
    /// <exception cref="NodeOperationException">The task's node cannot be reached.</exception>
    public static async Task<string?> RunAsync(
        NodeClient nodeClient,
        ServiceTask task,
        IReadOnlyList<string> command,
        Stream output,
        CancellationToken ct
    )
    {
        await using var worker = await nodeClient.OpenAsync(task.NodeId!.Value, new NodeCommand.Exec(task.Id), ct);
        var start = JsonSerializer.SerializeToUtf8Bytes(
            new ExecControlMessage(new ExecRequest(command)),
            ApiJsonContext.Default.ExecControlMessage
        );
        await new ExecFrame(ExecChannel.Control, start).WriteToAsync(worker, ct);

        var errors = "";
        while (await ExecFrame.ReadFromAsync(worker, ct) is { } frame)
        {
            if (frame.Channel == ExecChannel.Stdout)
                await output.WriteAsync(frame.Payload, ct);
            if (frame.Channel == ExecChannel.Stderr)
                errors = string.Concat((errors + Encoding.UTF8.GetString(frame.Payload.Span)).TakeLast(MaxErrorLength));
            if (frame.Channel != ExecChannel.Control)
                continue;
            var result = JsonSerializer.Deserialize(frame.Payload.Span, ApiJsonContext.Default.ExecControlMessage)!;
            return result.ExitCode == 0
                ? null
                : (result.Error ?? $"exit code {result.ExitCode}. {errors.ReplaceLineEndings(" ")}").Trim();
        }

        return "the connection was lost while the command ran.";
    }
}
