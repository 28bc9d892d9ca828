using System.Buffers;
using System.Collections.Concurrent;
using System.Text.Json;
using Gantry.Model.Api;
using Gantry.Model.Tasks;
using Gantry.Model.Wire;
using Gantry.Worker.Docker;
using Gantry.Worker.Tasks;
using Microsoft.Extensions.Logging;

namespace Gantry.Worker.Session;

/// <summary>Opens the streams that the manager requests, and owns each until it ends.</summary>
internal sealed partial class ManagerStreamRequestHandler(
    IManagerClient link, WorkerIdentity identity, TaskRunnerContext node, NodeTaskReconciler tasks, NodeNetworkStatusReader network, TaskUsageSampler usage, ImageGarbageCollector images, TimeProvider time, ILogger<ManagerStreamRequestHandler> log)
{
    private const int LongestReason = 500;

    private readonly ConcurrentDictionary<string, Task> _open = new();
    private readonly VolumeStreamHandler _volumes = new(node, time);

    public void Answer(WorkerStreamRequest request, CancellationToken ct) => _open[request.Id] = RunAsync(request, ct);

    private async Task RunAsync(WorkerStreamRequest request, CancellationToken ct)
    {
        try
        {
            await using var stream = await link.OpenStreamAsync(identity.Id, request.Id, ct);
            switch (request.Kind)
            {
                case WorkerStreamType.Logs:
                    await new TaskLogStream(node, tasks, time).RunAsync(request, stream, ct);
                    break;
                case WorkerStreamType.Exec:
                    await new ExecStream(node, tasks).RunAsync(request, stream, ct);
                    break;
                case WorkerStreamType.Usage:
                    await new TaskUsageStream(usage, identity.Name).RunAsync(stream, ct);
                    break;
                case WorkerStreamType.TryLogin:
                    await TryLoginAsync(request, stream, ct);
                    break;
                case WorkerStreamType.ResolveImage or WorkerStreamType.PruneImages or WorkerStreamType.NetworkStatus:
                    await stream.WriteAsync(await ReadAsync(request, ct), ct);
                    break;
                case WorkerStreamType.SendImage:
                    await node.Images.Transfers.SendAsync(request.Image ?? "", stream, ct);
                    break;
                case WorkerStreamType.ReceiveImage:
                    await node.Images.ReceiveAsync(request.Image, stream, ct);
                    break;
                default:
                    await _volumes.RunAsync(request, stream, ct);
                    break;
            }
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            // The session has ended, and its streams with it.
        }
        catch (Exception failure)
        {
            // Loop boundary: a broken stream, usually because its reader disconnected, must not affect the others.
            LogBroken(request.Kind, failure.Message);
        }
        finally
        {
            _open.TryRemove(request.Id, out _);
        }
    }

    private async Task<byte[]> ReadAsync(WorkerStreamRequest request, CancellationToken ct) =>
        request.Kind == WorkerStreamType.NetworkStatus ? JsonWithoutDefaults.WriteBytes(await network.ReadAsync(ct))
        : request.Kind == WorkerStreamType.PruneImages ? JsonWithoutDefaults.WriteBytes(await images.PruneAsync(request.IsDryRun, ct))
        : JsonWithoutDefaults.WriteBytes(await ResolveAsync(request, ct));

    private async Task TryLoginAsync(WorkerStreamRequest request, Stream stream, CancellationToken ct)
    {
        var problem = "";
        try
        {
            if (LoginOf(request) is { } login)
                await node.Engine.CheckLoginAsync(login, ct);
        }
        catch (EngineException refused)
        {
            problem = refused.Message;
        }

        await stream.WriteAsync(System.Text.Encoding.UTF8.GetBytes(problem + "\n"), ct);
    }

    private async Task<ResolvedImage> ResolveAsync(WorkerStreamRequest request, CancellationToken ct)
    {
        try
        {
            var found = await node.Engine.Images.InspectInRegistryAsync(request.Image ?? "", LoginOf(request), ct);
            return new ResolvedImage(found.Descriptor.Digest);
        }
        catch (EngineException refused)
        {
            // A proxy in front of a registry may respond with a whole page.
            var reason = refused.Message;
            return new ResolvedImage(Digest: null, reason.Length <= LongestReason ? reason : reason[..LongestReason] + "…");
        }
    }

    private static EngineRegistryAuth? LoginOf(WorkerStreamRequest request) =>
        request.Login is { } login ? EngineRegistryAuth.Of(login) : null;

    [LoggerMessage(LogLevel.Warning, "A {Kind} stream ended unexpectedly: {Reason}")]
    private partial void LogBroken(WorkerStreamType kind, string reason);
}

/// <summary>Streams the current usage of every running task, one JSON object per line, then ends.</summary>
internal sealed class TaskUsageStream(TaskUsageSampler usage, string node)
{
    private static readonly byte[] NewLine = "\n"u8.ToArray();

    public async Task RunAsync(Stream stream, CancellationToken ct)
    {
        foreach (var task in usage.Read(node))
        {
            await stream.WriteAsync(JsonSerializer.SerializeToUtf8Bytes(task, ApiJsonContext.Default.TaskResourceUsage), ct);
            await stream.WriteAsync(NewLine, ct);
        }

        await stream.FlushAsync(ct);
    }
}

/// <summary>Streams a task's logs as JSON lines. Works for dead tasks too, as long as their container is kept.</summary>
internal sealed class TaskLogStream(TaskRunnerContext node, NodeTaskReconciler tasks, TimeProvider time)
{
    public async Task RunAsync(WorkerStreamRequest request, Stream stream, CancellationToken ct)
    {
        if (request.TaskId is not { } id || tasks.Find(id) is not { } runner)
            return;

        var task = runner.Wanted;
        var name = task.Slot > 0 ? $"{task.Stack}_{task.Service}.{task.Slot}" : $"{task.Stack}_{task.Service}.{task.Id.Value.Shown}";
        var frames = node.Engine.Containers.LogsAsync(
            runner.Container?.Id ?? task.ContainerName, QueryOf(request.Logs ?? new TaskLogOptions()), ct);
        var batch = new ArrayBufferWriter<byte>();
        try
        {
            await foreach (var lines in LogLineAssembler.ReadAsync(frames, task.Container.Tty, ct))
            {
                foreach (var line in lines)
                    Write(new LogLine(name, NameOf(line.Source), line.At, line.Text), batch);
                await SendAsync(batch, stream, ct);
            }
        }
        catch (EngineException) when (runner.Wanted.Desired == DesiredTaskState.Remove)
        {
            // Its container is being removed as old history. A moment later nobody would have asked for its output.
        }
        catch (EngineException failure)
        {
            // Report the error as a line; just ending the stream would look like the end of the output.
            Write(new LogLine(name, LogLine.OwnStream, time.GetUtcNow(), $"Cannot read the logs: {failure.Message}"), batch);
            await SendAsync(batch, stream, ct);
        }
    }

    private static ContainerLogQuery QueryOf(TaskLogOptions range) => new(
        range.Follow,
        range.Since is { } since ? EngineTimestamp.From(since) : null,
        range.Until is { } until ? EngineTimestamp.From(until) : null,
        range.Tail,
        Timestamps: true);

    private static string NameOf(OutputStreamType source) => source == OutputStreamType.StandardError ? "stderr" : "stdout";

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
