using System.Buffers;
using System.Text.Json;
using Gantry.Model.Api;
using Gantry.Model.Tasks;
using Gantry.Wire;
using Gantry.Worker.Docker;
using Gantry.Worker.Tasks;

namespace Gantry.Worker.Session;

/// <summary>
/// Streams a task's logs as JSON lines. Works for dead tasks too, as long as their container is kept.
/// </summary>
internal sealed class TaskLogStream(TaskRunnerContext context, NodeTaskReconciler tasks, TimeProvider time)
{
    public async Task RunAsync(NodeCommand.ReadLogs command, Stream stream, CancellationToken ct)
    {
        if (tasks.Find(command.TaskId) is not { } runner)
            return;

        var task = runner.Wanted;
        var name =
            task.Slot > 0
                ? $"{task.Stack}_{task.Service}.{task.Slot}"
                : $"{task.Stack}_{task.Service}.{task.Id.Value.Shown}";
        var frames = context.Engine.Containers.ReadLogsAsync(
            runner.Container?.Id ?? task.ContainerName,
            ToQuery(command.Options),
            ct
        );
        var batch = new ArrayBufferWriter<byte>();
        try
        {
            await foreach (var lines in LogLineAssembler.ReadAsync(frames, task.Container.Tty, ct))
            {
                foreach (var line in lines)
                    Write(new LogLine(name, GetStreamName(line.Source), line.At, line.Text), batch);
                await SendAsync(batch, stream, ct);
            }
        }
        catch (EngineException) when (runner.Wanted.Desired == DesiredTaskState.Remove)
        {
            // The container is being pruned. A moment later, its logs would not have been requested.
        }
        catch (EngineException ex)
        {
            // Report the error as a line; just ending the stream would look like the end of the output.
            Write(new LogLine(name, LogLine.OwnStream, time.GetUtcNow(), $"Cannot read the logs: {ex.Message}"), batch);
            await SendAsync(batch, stream, ct);
        }
    }

    private static ContainerLogQuery ToQuery(TaskLogOptions options) =>
        new(
            options.Follow,
            options.Since is { } since ? EngineTimestamp.From(since) : null,
            options.Until is { } until ? EngineTimestamp.From(until) : null,
            options.Tail,
            Timestamps: true
        );

    private static string GetStreamName(OutputStreamType source) =>
        source == OutputStreamType.StandardError ? "stderr" : "stdout";

    private static void Write(LogLine line, ArrayBufferWriter<byte> batch)
    {
        batch.Write(JsonSerializer.SerializeToUtf8Bytes(line, ApiJsonContext.Default.LogLine));
        batch.Write("\n"u8);
    }

    private static async Task SendAsync(ArrayBufferWriter<byte> batch, Stream stream, CancellationToken ct)
    {
        await stream.WriteAsync(batch.WrittenMemory, ct);
        await stream.FlushAsync(ct);
        batch.ResetWrittenCount();
    }
}
