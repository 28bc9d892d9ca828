using System.Buffers;
using System.IO.Pipelines;
using System.Text.Json;
using Gantry.Manager.Changes;
using Gantry.Manager.NodeCalls;
using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Tasks;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Tasks;

/// <summary>
/// Streams logs over HTTP, one JSON document per line, until the client disconnects or the last task ends.
/// </summary>
internal sealed class TaskLogResponseWriter(StateStore store, NodeClient nodeClient, TimeProvider time)
{
    private const int MaxLines = 1_000_000;

    /// <summary>The maximum number of buffered bytes.</summary>
    private const int MaxUnsent = 64 << 10;

    public static (string, string)[] Query { get; } =
    [
        ("follow", "If true, keeps streaming new output."),
        ("since", "Only return log lines from this time on."),
        ("until", "Only return log lines before this time."),
        ("tail", "Number of lines to return from the end of each task's logs (default: all lines)."),
    ];

    public Task WriteTaskLogsAsync(HttpContext http, CancellationToken ct)
    {
        var state = store.Current;
        var task = state.ResolveTask(http.GetRouteText("task"));
        if (task is { HasEnded: true, Observed.IsContainerGone: true })
            throw ApiProblemFactory.CreateLogsGone(
                $"The logs of {TaskSlotQueries.GetName(state, task)} were deleted with its container; the task ended at {task.EndedAt ?? task.Observed.At:yyyy-MM-ddTHH:mm:ssZ}. Only the last two tasks of a slot keep their logs."
            );

        // An ended task writes nothing more, so following stops.
        var isFirst = true;
        return WriteAsync(
            http,
            current =>
            {
                var found = current.Find(task.Id);
                var canWrite = found is { HasEnded: false } || (found is not null && isFirst);
                isFirst = false;
                return canWrite ? [found!] : null;
            },
            ct
        );
    }

    public Task WriteServiceLogsAsync(HttpContext http, CancellationToken ct)
    {
        var service = store.Current.ResolveService(http.GetRouteText("service"));
        var run = http.GetQueryNumber("run", int.MaxValue);
        if (run is { } number && store.Current.FindRun(service.Id, number) is null)
            throw ApiProblemFactory.CreateNotFound(
                $"{service.FullName} has no run {number}, or it is no longer stored. List the runs with 'gantry job history {service.FullName}'."
            );
        return WriteAsync(http, current => FindTasks(current, service.Id, run), ct);
    }

    public Task WriteStackLogsAsync(HttpContext http, CancellationToken ct)
    {
        var stack = store.Current.ResolveStack(http.GetRouteText("name")).Name;
        return WriteAsync(
            http,
            current =>
                current.FindStack(stack) is null
                    ? null
                    : [.. current.GetServices(stack).SelectMany(s => current.GetTasks(s.Id))],
            ct
        );
    }

    /// <param name="run">The job run. Null selects all runs, and is also used for services that are not jobs.</param>
    private static List<ServiceTask>? FindTasks(Snapshot state, ServiceId id, int? run) =>
        state.Find(id) is null ? null : [.. state.GetTasks(id).Where(t => run is null || t.Run == run)];

    private async Task WriteAsync(
        HttpContext http,
        Func<Snapshot, IReadOnlyList<ServiceTask>?> getTasks,
        CancellationToken ct
    )
    {
        var options = new TaskLogOptions(
            http.GetQueryFlag("follow"),
            http.GetQueryTime("since"),
            http.GetQueryTime("until"),
            http.GetQueryNumber("tail", MaxLines)
        );
        var logs = new TaskLogMerger(store, new TaskLogReader(store, nodeClient), time, getTasks);
        http.Response.ContentType = "application/x-ndjson";
        http.Response.Headers["X-Accel-Buffering"] = "no";
        if (options.Follow)
            await http.Response.Body.FlushAsync(ct);
        await using var lines = logs.ReadAsync(options, ct).GetAsyncEnumerator(ct);
        await WriteAsync(lines, http.Response.BodyWriter, ct);
    }

    /// <summary>Writes the available lines in batches: containers can log thousands of lines a second.</summary>
    private static async Task WriteAsync(IAsyncEnumerator<LogLine> lines, PipeWriter writer, CancellationToken ct)
    {
        var unsent = 0;
        while (true)
        {
            var next = lines.MoveNextAsync();
            if (unsent > 0 && (!next.IsCompleted || unsent >= MaxUnsent))
            {
                await writer.FlushAsync(ct);
                unsent = 0;
            }

            if (!await next)
                return;
            var line = JsonSerializer.SerializeToUtf8Bytes(lines.Current, ApiJsonContext.Default.LogLine);
            writer.Write(line);
            writer.Write("\n"u8);
            unsent += line.Length;
        }
    }
}
