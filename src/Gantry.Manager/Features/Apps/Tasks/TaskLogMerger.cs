using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;
using Gantry.Model.Tasks;
using Gantry.Model.Threading;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Features.Apps.Tasks;

/// <summary>
/// Merges the output of several tasks: past lines ordered by time, then new lines as they arrive. When a worker
/// restarts, its tasks are read on from where they were.
/// </summary>
/// <param name="getTasks">The tasks to read; null when none is left that could write.</param>
internal sealed class TaskLogMerger(
    StateStore store,
    TaskLogReader logs,
    TimeProvider time,
    Func<Snapshot, IReadOnlyList<ServiceTask>?> getTasks
)
{
    private const string RemovedContainers = "removed containers";

    private static readonly Backoff RetryBackoff = new(TimeSpan.FromMilliseconds(250), TimeSpan.FromSeconds(10));

    /// <summary>
    /// Only interruptions longer than this are reported. A worker restarts within this time without losing output.
    /// </summary>
    private static readonly TimeSpan WorkerRestartTimeout = TimeSpan.FromSeconds(10);

    private readonly Dictionary<TaskId, LogPosition> _positions = [];
    private readonly HashSet<TaskId> _read = [];

    /// <summary>Which logs of removed containers to include, and the nodes that may have them. Null: none.</summary>
    public (LogSelector Selector, IReadOnlyList<NodeId> Nodes)? Kept { get; init; }

    public async IAsyncEnumerable<LogLine> ReadAsync(
        TaskLogOptions options,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        var tasks = (getTasks(store.Current) ?? []).Where(TaskLogReader.HasOutput).ToList();
        await foreach (var line in ReadHistoryAsync(tasks, options with { Follow = false }, ct))
            yield return line;
        _read.UnionWith(tasks.Where(t => t.HasEnded).Select(t => t.Id));
        if (!options.Follow)
            yield break;

        using var stopCts = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var lines = Channel.CreateBounded<LogLine>(new BoundedChannelOptions(1_000) { SingleReader = true });
        var feeding = PumpTasksAsync(options, lines.Writer, stopCts.Token);
        try
        {
            await foreach (var line in lines.Reader.ReadAllAsync(ct))
                yield return line;
        }
        finally
        {
            await stopCts.CancelAsync();
            await feeding.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async IAsyncEnumerable<LogLine> ReadHistoryAsync(
        List<ServiceTask> tasks,
        TaskLogOptions options,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        var next = new PriorityQueue<(LogPosition Position, IAsyncEnumerator<LogLine> Lines), DateTimeOffset>();
        var open = new List<IAsyncEnumerator<LogLine>>();
        try
        {
            foreach (var task in tasks)
                _positions[task.Id] = new LogPosition(options.Tail);

            // Open the logs in parallel, so that the timeouts for the tasks of an unresponsive node do not add up.
            open.AddRange(tasks.Select(task => ReadOrReportFailureAsync(task, options, ct).GetAsyncEnumerator(ct)));
            open.AddRange(ReadKept(tasks, options, ct).Select(lines => lines.GetAsyncEnumerator(ct)));
            var isAny = await Task.WhenAll(open.Select(lines => lines.MoveNextAsync().AsTask()));
            for (var i = 0; i < open.Count; i++)
            {
                var position = i < tasks.Count ? _positions[tasks[i].Id] : new LogPosition();
                if (isAny[i])
                    next.Enqueue((position, open[i]), GetSortTime(open[i].Current));
            }

            while (next.TryDequeue(out var source, out _))
            {
                if (source.Position.IsNew(source.Lines.Current))
                    yield return source.Lines.Current;
                if (await source.Lines.MoveNextAsync())
                    next.Enqueue(source, source.Lines.Current.At);
            }
        }
        finally
        {
            foreach (var lines in open)
                await lines.DisposeAsync();
        }
    }

    // What an absent node may have kept is named after the tasks that it is known to have.
    private static DateTimeOffset GetSortTime(LogLine line) =>
        line.Task == RemovedContainers ? DateTimeOffset.MaxValue : line.At;

    private IEnumerable<IAsyncEnumerable<LogLine>> ReadKept(
        List<ServiceTask> except,
        TaskLogOptions options,
        CancellationToken ct
    ) =>
        Kept is var (selector, nodes) && options.Tail != 0
            ? nodes.Select(node =>
                ReadOrReportFailureAsync(RemovedContainers, logs.ReadKeptAsync(node, selector, except, options, ct), ct)
            )
            : [];

    private async Task PumpTasksAsync(TaskLogOptions options, ChannelWriter<LogLine> lines, CancellationToken ct)
    {
        var pumps = new Dictionary<TaskId, Task>();
        try
        {
            while (true)
            {
                var state = store.Current;
                var tasks = getTasks(state);

                // Include tasks that have ended since their earlier lines were read.
                var known = (tasks ?? [])
                    .Select(t => t.Id)
                    .Union(_positions.Keys)
                    .Select(state.Find)
                    .OfType<ServiceTask>();
                foreach (
                    var task in known.Where(t =>
                        TaskLogReader.HasOutput(t) && !pumps.ContainsKey(t.Id) && !_read.Contains(t.Id)
                    )
                )
                    pumps[task.Id] = PumpAsync(
                        task,
                        _positions.GetValueOrDefault(task.Id) ?? new LogPosition(),
                        options,
                        lines,
                        ct
                    );
                var running = pumps.Values.Where(p => !p.IsCompleted).ToList();
                if (tasks is null && running.Count == 0)
                    return;
                await Task.WhenAny([store.WaitForChangeAsync(state.Revision, ct), .. running]);
                ct.ThrowIfCancellationRequested();
            }
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            // The reader has disconnected.
        }
        finally
        {
            await Task.WhenAll(pumps.Values).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            lines.TryComplete();
        }
    }

    /// <summary>Reads the output of a task until the task has ended, resuming whenever its worker reconnects.</summary>
    private async Task PumpAsync(
        ServiceTask task,
        LogPosition position,
        TaskLogOptions options,
        ChannelWriter<LogLine> lines,
        CancellationToken ct
    )
    {
        // Get the task's state before reading. If it had already ended, the read returns all of its output.
        var retries = 0;
        while (store.Current.Find(task.Id) is { } existing && TaskLogReader.HasOutput(existing))
        {
            if (await ReadOnAsync(existing, position, options, lines, ct))
                retries = 0;
            if (existing.HasEnded || time.GetUtcNow() >= options.Until)
                return;
            await Task.Delay(RetryBackoff.GetDelay(retries++), time, ct);
        }
    }

    /// <summary>Reads until the stream ends, because the task ends or its worker restarts.</summary>
    /// <returns>Whether there was new output.</returns>
    private async Task<bool> ReadOnAsync(
        ServiceTask task,
        LogPosition position,
        TaskLogOptions options,
        ChannelWriter<LogLine> lines,
        CancellationToken ct
    )
    {
        var (hasNew, hasFailed) = (false, false);
        await foreach (var line in ReadOrReportFailureAsync(task, position.Resume(options), ct))
        {
            hasFailed = line is { Stream: LogLine.OwnStream, Kind: null };
            if (!hasFailed)
                position.ReadableAt = time.GetTimestamp();
            else if (
                !task.HasEnded
                && position.ReadableAt is { } since
                && time.GetElapsedTime(since) < WorkerRestartTimeout
            )
                continue;
            if (!position.IsNew(line))
                continue;
            await lines.WriteAsync(hasFailed ? line with { At = time.GetUtcNow() } : line, ct);
            hasNew |= !hasFailed;
        }

        if (!hasFailed)
            position.ReadableAt = time.GetTimestamp();
        return hasNew;
    }

    private IAsyncEnumerable<LogLine> ReadOrReportFailureAsync(
        ServiceTask task,
        TaskLogOptions options,
        CancellationToken ct
    ) => ReadOrReportFailureAsync(task.Name, logs.ReadAsync(task, options, ct), ct);

    // An unreachable node must not hide the output of the others: one line reports it instead.
    private async IAsyncEnumerable<LogLine> ReadOrReportFailureAsync(
        string name,
        IAsyncEnumerable<LogLine> source,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        await using var lines = source.GetAsyncEnumerator(ct);
        while (true)
        {
            LogLine line;
            string? problem = null;
            try
            {
                if (!await lines.MoveNextAsync())
                    yield break;
                line = lines.Current;
            }
            catch (Exception ex) when (ex is NodeOperationException or IOException)
            {
                problem = ex.Message;
                line = new LogLine(name, LogLine.OwnStream, time.GetUtcNow(), problem);
            }

            yield return line;
            if (problem is not null)
                yield break;
        }
    }
}
