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
    private const int MaxErrorLength = 3_000;
    private const int MaxShownLength = 500;
    private const int InputFrameBytes = 64 << 10;

    /// <param name="output">Receives the standard output.</param>
    /// <returns>Why the command failed, for display; null if it succeeded.</returns>
    /// <exception cref="NodeOperationException">The task's node cannot be reached.</exception>
    public static Task<string?> RunAsync(
        NodeClient nodeClient,
        ServiceTask task,
        IReadOnlyList<string> command,
        Stream output,
        CancellationToken ct
    ) => RunAsync(nodeClient, task, command, input: null, output, ct);

    /// <param name="input">The standard input; null for none.</param>
    /// <inheritdoc cref="RunAsync(NodeClient, ServiceTask, IReadOnlyList{string}, Stream, CancellationToken)"/>
    public static async Task<string?> RunAsync(
        NodeClient nodeClient,
        ServiceTask task,
        IReadOnlyList<string> command,
        Stream? input,
        Stream output,
        CancellationToken ct
    )
    {
        var result = await ExecuteAsync(nodeClient, task, command, input, output, ct);
        var errors = string.Concat(result.Errors.TakeLast(MaxShownLength)).ReplaceLineEndings(" ");
        return result.ExitCode switch
        {
            0 => null,
            null => errors.Trim(),
            var code => $"exit code {code}. {errors}".Trim(),
        };
    }

    /// <param name="input">The standard input; null for none.</param>
    /// <param name="output">Receives the standard output.</param>
    /// <returns>The exit code and the end of the standard error; or null, and why there is no exit code.</returns>
    /// <exception cref="NodeOperationException">The task's node cannot be reached.</exception>
    public static async Task<(int? ExitCode, string Errors)> ExecuteAsync(
        NodeClient nodeClient,
        ServiceTask task,
        IReadOnlyList<string> command,
        Stream? input,
        Stream output,
        CancellationToken ct
    )
    {
        await using var worker = await nodeClient.OpenAsync(task.NodeId!.Value, new NodeCommand.Exec(task.Id), ct);
        await SendAsync(worker, new ExecControlMessage(new ExecRequest(command, Stdin: input is not null)), ct);

        return await ExchangeAsync(worker, input, output, ct);
    }

    // Both at once, because a command stops reading while nobody takes its output.
    private static async Task<(int? ExitCode, string Errors)> ExchangeAsync(
        Stream worker,
        Stream? input,
        Stream output,
        CancellationToken ct
    )
    {
        using var stopCts = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var reading = ReadResultAsync(worker, output, stopCts.Token);
        var sending = input is null ? Task.CompletedTask : SendInputAsync(worker, input, stopCts.Token);
        try
        {
            await await Task.WhenAny(reading, sending);
            return await reading;
        }
        finally
        {
            await stopCts.CancelAsync();
            await Task.WhenAll(reading, sending).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static async Task<(int? ExitCode, string Errors)> ReadResultAsync(
        Stream worker,
        Stream output,
        CancellationToken ct
    )
    {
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
            return result.Error is { } error ? (null, error) : (result.ExitCode, errors);
        }

        return (null, "the connection was lost while the command ran.");
    }

    private static async Task SendInputAsync(Stream worker, Stream input, CancellationToken ct)
    {
        var buffer = new byte[InputFrameBytes];
        while (await input.ReadAsync(buffer, ct) is > 0 and var count)
        {
            try
            {
                await new ExecFrame(ExecChannel.Stdin, buffer.AsMemory(0, count)).WriteToAsync(worker, ct);
            }
            catch (IOException)
            {
                // The command has ended early, and its result says why.
                return;
            }
        }

        await SendAsync(worker, new ExecControlMessage(StdinEnded: true), ct);
    }

    private static ValueTask SendAsync(Stream worker, ExecControlMessage message, CancellationToken ct) =>
        new ExecFrame(
            ExecChannel.Control,
            JsonSerializer.SerializeToUtf8Bytes(message, ApiJsonContext.Default.ExecControlMessage)
        ).WriteToAsync(worker, ct);
}
