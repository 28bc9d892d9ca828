using System.Buffers;
using Gantry.Model.Api;
using Gantry.Model.Tasks;
using Gantry.Model.Threading;
using Gantry.Wire;
using Gantry.Worker.ContainerLogs;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Wire;
using Gantry.Worker.Tasks;

namespace Gantry.Worker.Session;

/// <summary>Streams logs as JSON lines: from the engine while a container exists, and from its kept log afterwards.</summary>
internal sealed class TaskLogStream(
    IEngine engine,
    WorkerIdentity self,
    NodeTaskReconciler tasks,
    KeptLogStore kept,
    TimeProvider time
)
{
    private const int BatchBytes = 32 << 10;

    public Task RunAsync(NodeCommand.ReadLogs command, Stream stream, CancellationToken ct)
    {
        var runner = tasks.Find(command.TaskId);
        var name = runner?.Wanted switch
        {
            null => $"{command.TaskId}",
            { Slot: > 0 } task => $"{task.Stack}_{task.Service}.{task.Slot}",
            var task => $"{task.Stack}_{task.Service}.{task.Id.Value.Shown}",
        };
        return SendAsync(name, command.Options, stream, ReadAsync, ct);

        async Task ReadAsync(Func<LogLine, ValueTask> write, CancellationToken token)
        {
            var rest = command.Options;
            try
            {
                if (runner is not null)
                {
                    await ReadContainerAsync(runner, name, command.Options, WriteAsync, token);
                    return;
                }
            }
            catch (EngineException) when (runner?.Wanted.Desired == DesiredTaskState.Remove || ListKept().Count > 0)
            {
                // The container was removed after the manager had chosen what to read.
            }

            foreach (var line in new KeptLogReader(kept, self.Name, rest).Read(ListKept(), token))
                await write(line);

            ValueTask WriteAsync(LogLine line)
            {
                rest = rest with { Since = line.At.AddTicks(1) };
                return write(line);
            }
        }

        List<KeptLog> ListKept() => kept.List().FindAll(log => log.Owner.TaskId == command.TaskId);
    }

    public Task RunAsync(NodeCommand.ReadKeptLogs command, Stream stream, CancellationToken ct)
    {
        var (selector, except, node, options) = command;
        return SendAsync(selector.Stack, options, stream, ReadAsync, ct);

        async Task ReadAsync(Func<LogLine, ValueTask> write, CancellationToken token)
        {
            var start = time.GetUtcNow() - kept.Retention.MaxAge;
            if (kept.Retention.IsEnabled && options.Since < start && selector.StackCreatedAt < start)
                await write(
                    LogLine.CreateGap(
                        selector.Stack,
                        options.Since.Value,
                        LogLine.Discarded,
                        $"Node {node} keeps no logs of containers that it removed before {start:u}. To keep more, raise --keep-logs."
                    )
                );

            var logs = kept.List(selector.Stack)
                .Where(log => selector.Matches(log.Owner) && !except.Contains(log.Owner.TaskId));
            foreach (var line in new KeptLogReader(kept, node, options).Read(logs, token))
                await write(line);
        }
    }

    private async Task ReadContainerAsync(
        TaskRunner runner,
        string name,
        TaskLogOptions options,
        Func<LogLine, ValueTask> write,
        CancellationToken ct
    )
    {
        var container = await engine.Containers.InspectAsync(runner.Container?.Id ?? runner.Wanted.ContainerName, ct);
        if (container.HostConfig.LogConfig?.Type != "none")
            await SearchContainerAsync(container, name, options, write, ct);
        else if (runner.Wanted.Desired != DesiredTaskState.Remove)
            await write(
                LogLine.CreateGap(
                    name,
                    container.Created,
                    LogLine.Discarded,
                    "Its logging driver is none, which stores no output."
                )
            );
    }

    private async Task SearchContainerAsync(
        ContainerDetails container,
        string name,
        TaskLogOptions options,
        Func<LogLine, ValueTask> write,
        CancellationToken ct
    )
    {
        var matcher = new LogLineMatcher(options.Search?.CreateRegex(), options.Search?.Context ?? 0);

        // The engine would take the last lines first, and select among them afterwards.
        var buffersTail =
            options
            is { Follow: false, Tail: > 0 and <= TaskLogOptions.MaxBufferedTail }
                and not { Search: null, Until: null };
        var tail = new Queue<LogLine>();
        try
        {
            await new EngineLogReader(engine, container, name, time, AddAsync).ReadAsync(
                buffersTail ? options with { Tail = null } : options,
                ct
            );
        }
        finally
        {
            await FlushAsync(tail, write);
        }

        async ValueTask AddAsync(LogLine line)
        {
            foreach (var shown in matcher.Add(line))
                tail.Enqueue(shown);
            if (!buffersTail)
                await FlushAsync(tail, write);
            while (tail.Count > options.Tail)
                tail.Dequeue();
        }
    }

    private static async ValueTask FlushAsync(Queue<LogLine> lines, Func<LogLine, ValueTask> write)
    {
        while (lines.TryDequeue(out var line))
            await write(line);
    }

    // Errors are sent as lines; just ending the stream would look like the end of the output.
    private async Task SendAsync(
        string name,
        TaskLogOptions options,
        Stream stream,
        Func<Func<LogLine, ValueTask>, CancellationToken, Task> read,
        CancellationToken ct
    )
    {
        var timeout = options is { Follow: false, Search: { } search }
            ? TimeSpan.FromSeconds(search.TimeoutSeconds)
            : Timeout.InfiniteTimeSpan;
        var batch = new ArrayBufferWriter<byte>();
        try
        {
            await TimeoutRunner.RunAsync(
                timeout,
                time,
                async token =>
                {
                    await read(WriteAsync, token);
                    return true;
                },
                ct
            );
        }
        catch (TimeoutException)
        {
            await ReportAsync(
                $"The search on node {self.Name} ran out of time. Narrow it with --since and --until, or raise --grep-timeout."
            );
        }
        catch (Exception ex) when (ex is EngineException or IOException or UnauthorizedAccessException)
        {
            await ReportAsync($"Cannot read the logs: {ex.Message}");
        }

        await SendBatchAsync();

        ValueTask ReportAsync(string problem) =>
            WriteAsync(new LogLine(name, LogLine.OwnStream, time.GetUtcNow(), problem));

        ValueTask WriteAsync(LogLine line)
        {
            LogLineFormat.Write(line, batch);
            return options.Follow || batch.WrittenCount >= BatchBytes ? SendBatchAsync() : ValueTask.CompletedTask;
        }

        async ValueTask SendBatchAsync()
        {
            await stream.WriteAsync(batch.WrittenMemory, ct);
            await stream.FlushAsync(ct);
            batch.ResetWrittenCount();
        }
    }
}
