using System.IO.Pipelines;
using Gantry.Manager.NodeCalls;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Stacks;
using Gantry.Model.Tasks;
using Gantry.Store;
using Gantry.Wire;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Apps.Tasks;

/// <summary>
/// Streams logs over HTTP, one JSON document per line, until the client disconnects or the last task ends.
/// </summary>
internal sealed class TaskLogResponseWriter(StateStore store, NodeClient nodeClient, TimeProvider time)
{
    private const int MaxLines = 1_000_000;
    private const int MaxPatternLength = 1_000;
    private const int MaxContextLines = 100;
    private const int DefaultSearchSeconds = 30;
    private const int MaxSearchSeconds = 600;

    /// <summary>The maximum number of buffered bytes.</summary>
    private const int MaxUnsent = 64 << 10;

    public static (string, string)[] Query { get; } =
    [
        ("follow", "If true, keeps streaming new output."),
        ("since", "Only return log lines from this time on."),
        ("until", "Only return log lines before this time."),
        ("tail", "Number of lines to return from the end of each task's logs (default: all lines)."),
        ("grep", "Only return lines that match this regular expression. Begin it with (?i) to ignore case."),
        ("context", "Number of lines to return before and after each match, up to 100."),
        ("grepSeconds", "Number of seconds for which a node may search past lines, up to 600 (default: 30)."),
        ("taskId", "Only return the logs of the task whose ID begins with this, even if it is no longer listed."),
    ];

    public Task WriteTaskLogsAsync(HttpContext http, CancellationToken ct)
    {
        var state = store.Current;
        var task = state.ResolveTask(http.GetRouteText("task"));
        var selector = CreateSelector(http, state.ResolveStack(task.Stack));
        if (!selector.Matches(task))
            throw ApiProblemFactory.CreateInvalidRequest(
                $"{task.Name} is now task {task.Id}. To read task {selector.TaskPrefix}, name its service or stack."
            );

        // An ended task writes nothing more, so following stops.
        var isFirst = true;
        return WriteAsync(
            http,
            selector with
            {
                TaskPrefix = $"{task.Id}",
            },
            task is { Observed.IsContainerGone: true, NodeId: { } node } && state.Find(node) is not null ? [node] : [],
            current =>
            {
                var found = isFirst ? task : current.Find(task.Id);
                var canWrite = found is { HasEnded: false } || isFirst;
                isFirst = false;
                return canWrite ? [found!] : null;
            },
            ct
        );
    }

    public Task WriteServiceLogsAsync(HttpContext http, CancellationToken ct)
    {
        var state = store.Current;
        var service = state.ResolveService(http.GetRouteText("service"));
        var selector = CreateSelector(http, state.ResolveStack(service.Stack)) with { Service = service.Name };
        if (http.GetQueryNumber("run", int.MaxValue) is { } number)
        {
            if (number == 0 || state.GetRuns(service.Id).All(run => run.Number < number))
                throw ApiProblemFactory.CreateNotFound(
                    $"{service.FullName} has no run {number}, or it is no longer stored. List the runs with 'gantry job history {service.FullName}'."
                );
            selector = selector with { ServiceId = service.Id, Run = number };
        }

        return WriteAsync(
            http,
            selector,
            ListNodes(),
            current =>
                current.Find(service.Id) is null ? null : [.. current.GetTasks(service.Id).Where(selector.Matches)],
            ct
        );
    }

    public Task WriteStackLogsAsync(HttpContext http, CancellationToken ct)
    {
        var selector = CreateSelector(http, store.Current.ResolveStack(http.GetRouteText("name")));
        return WriteAsync(
            http,
            selector,
            ListNodes(),
            current => current.FindStack(selector.Stack) is null ? null : [.. FindTasks(current, selector)],
            ct
        );
    }

    private static LogSelector CreateSelector(HttpContext http, Stack stack) =>
        new(stack.Name, stack.CreatedAt) { TaskPrefix = http.GetQueryText("taskId") };

    private static IEnumerable<ServiceTask> FindTasks(Snapshot state, LogSelector selector) =>
        state.GetServices(selector.Stack).SelectMany(service => state.GetTasks(service.Id)).Where(selector.Matches);

    // The store does not say where the tasks ran whose records are gone.
    private List<NodeId> ListNodes() => [.. store.Current.Nodes.Select(node => node.Id)];

    private static LogSearch? ParseSearch(HttpContext http)
    {
        var context = http.GetQueryNumber("context", MaxContextLines);
        var seconds = http.GetQueryNumber("grepSeconds", MaxSearchSeconds);
        if (http.GetQueryText("grep") is not { } pattern)
            return (context ?? seconds) is null
                ? null
                : throw ApiProblemFactory.CreateInvalidRequest("'context' and 'grepSeconds' need a pattern in 'grep'.");
        if (pattern.Length > MaxPatternLength)
            throw ApiProblemFactory.CreateInvalidRequest($"'grep' must have at most {MaxPatternLength} characters.");

        var search = new LogSearch(pattern, context ?? 0, seconds ?? DefaultSearchSeconds);
        try
        {
            _ = search.CreateRegex();
            return search;
        }
        catch (Exception ex) when (ex is ArgumentException or NotSupportedException)
        {
            throw ApiProblemFactory.CreateInvalidRequest(
                $"'grep' must be a regular expression without backreferences, lookarounds or very long repetitions, but it is '{pattern}'. Put a backslash before characters such as ( and [."
            );
        }
    }

    // An empty response would look as if the task or the run had written nothing.
    private async Task ThrowIfGoneAsync(LogSelector selector, IReadOnlyList<NodeId> nodes, CancellationToken ct)
    {
        var state = store.Current;
        var isStoredRun = selector is { ServiceId: { } job, Run: { } run } && state.FindRun(job, run) is not null;
        if (
            selector is { TaskPrefix: null, Run: null }
            || isStoredRun
            || FindTasks(state, selector).Any(task => !task.Observed.IsContainerGone)
        )
            return;

        var kept = new TaskLogMerger(store, new TaskLogReader(store, nodeClient), time, _ => null)
        {
            Kept = (selector, nodes),
        };
        if (await kept.ReadAsync(new TaskLogOptions(Tail: 1), ct).AnyAsync(ct))
            return;
        var subject = selector.TaskPrefix is { } id ? $"task {id}" : $"run {selector.Run}";
        throw ApiProblemFactory.CreateLogsGone(
            $"No node has a log of {subject} of {selector.Stack}. It wrote nothing, its log has expired, or its node was removed."
        );
    }

    /// <param name="nodes">The nodes to ask for the logs of removed containers.</param>
    private async Task WriteAsync(
        HttpContext http,
        LogSelector selector,
        IReadOnlyList<NodeId> nodes,
        Func<Snapshot, IReadOnlyList<ServiceTask>?> getTasks,
        CancellationToken ct
    )
    {
        var search = ParseSearch(http);
        var options = new TaskLogOptions(
            http.GetQueryFlag("follow"),
            http.GetQueryTime("since"),
            http.GetQueryTime("until"),
            http.GetQueryNumber("tail", search is null ? MaxLines : TaskLogOptions.MaxBufferedTail)
        )
        {
            Search = search,
        };
        await ThrowIfGoneAsync(selector, nodes, ct);
        var mask = http.Features.Get<ResponseMask>()?.Find(selector.Stack);
        var logs =
            search is not null && mask is not null
                ? new MaskedLogSearch(CreateReader, mask, search, time).ReadAsync(options, ct)
                : CreateReader().ReadAsync(options, ct);
        http.Response.ContentType = "application/x-ndjson";
        http.Response.Headers["X-Accel-Buffering"] = "no";
        // A client must not time out while the nodes search.
        if (options.Follow || search is not null)
            await http.Response.Body.FlushAsync(ct);
        await using var lines = logs.GetAsyncEnumerator(ct);
        await WriteAsync(lines, http.Response.BodyWriter, ct);

        TaskLogMerger CreateReader() =>
            new(store, new TaskLogReader(store, nodeClient), time, getTasks) { Kept = (selector, nodes) };
    }

    /// <summary>Writes the available lines in batches: containers can log thousands of lines a second.</summary>
    private static async Task WriteAsync(IAsyncEnumerator<LogLine> lines, PipeWriter writer, CancellationToken ct)
    {
        var unsent = 0L;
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
            unsent += LogLineFormat.Write(lines.Current, writer);
        }
    }
}
