using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Gantry.Cli.Output;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Tasks;

/// <summary>
/// Finds the tasks whose logs were requested, reads them, and prints each line to the same output as its container:
/// stdout or stderr.
/// </summary>
internal sealed class LogReader(CommandContext context, LogQuery query, LogOutputOptions style)
{
    private static readonly Colour[] TaskColours =
    [
        Colour.Cyan,
        Colour.Yellow,
        Colour.Green,
        Colour.Magenta,
        Colour.Blue,
    ];

    private readonly Dictionary<string, Colour> _colours = [];
    private int _prefixWidth;
    private bool _isAnyShown;
    private bool _isAnyMissing;

    public async Task<int> RunAsync(string subject, bool isOfTask, CancellationToken ct)
    {
        var sources = isOfTask ? [LogSource.FromTask(subject)] : await ResolveSourcesAsync(subject, ct);
        if (sources.Count == 1)
        {
            await foreach (var line in ReadLines(sources[0], ct))
                Print(line, sources[0].IsOneTask);
        }
        else if (query.Follow)
        {
            await FollowAllAsync(sources, ct);
        }
        else
        {
            await MergeAsync(sources, ct);
        }

        return (_isAnyMissing, _isAnyShown) switch
        {
            (false, _) => ExitCode.Ok,
            (true, true) => ExitCode.Partial,
            (true, false) => ExitCode.Error,
        };
    }

    private async Task<IReadOnlyList<LogSource>> ResolveSourcesAsync(string subject, CancellationToken ct)
    {
        // Names of stacks have no dot; those of services and tasks may. Tasks are tried last.
        if (
            !subject.Contains('.')
            && await FindAsync(StackApi.ListServices.Bind(subject), ct) is { Items.Count: > 0 } services
        )
            return [.. services.Items.Select(s => LogSource.FromService(s))];
        try
        {
            var service = await context.Api.CallAsync(ServiceApi.Get.Bind(subject), ct);
            return [LogSource.FromService(service)];
        }
        catch (CliException ex) when (ex.ExitCode == ExitCode.NotFound)
        {
            return [LogSource.FromTask(subject)];
        }
    }

    private async Task<ListResponse<ServiceItem>?> FindAsync(
        ApiRequest<ListResponse<ServiceItem>> request,
        CancellationToken ct
    )
    {
        try
        {
            return await context.Api.CallAsync(request, ct);
        }
        catch (CliException ex) when (ex.ExitCode == ExitCode.NotFound)
        {
            return null;
        }
    }

    private IAsyncEnumerable<LogLine> ReadLines(LogSource source, CancellationToken ct) =>
        query.Follow
            ? new LogFollower(context.Api, query, context.Time).ReadAsync(source.Request, ct)
            : context.Api.ReadLinesAsync(query.AddTo(source.Request), ct);

    /// <summary>
    /// Reads one of several sources. If it fails, a line reports that in its place and the others continue, as on the
    /// server.
    /// </summary>
    private async IAsyncEnumerable<LogLine> ReadOrReportFailureAsync(
        LogSource source,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        await using var lines = ReadLines(source, ct).GetAsyncEnumerator(ct);
        while (true)
        {
            string? problem = null;
            try
            {
                if (!await lines.MoveNextAsync())
                    yield break;
            }
            catch (CliException ex)
            {
                problem = ex.Message;
            }

            yield return problem is null
                ? lines.Current
                : new LogLine(source.Name, LogLine.OwnStream, context.Time.GetUtcNow(), problem);
            if (problem is not null)
                yield break;
        }
    }

    /// <summary>Merges the sources by time; each is already sorted.</summary>
    private async Task MergeAsync(IReadOnlyList<LogSource> sources, CancellationToken ct)
    {
        var readers = sources.Select(s => ReadOrReportFailureAsync(s, ct).GetAsyncEnumerator(ct)).ToList();
        try
        {
            var next = new PriorityQueue<IAsyncEnumerator<LogLine>, DateTimeOffset>();
            foreach (var reader in readers)
            {
                if (await reader.MoveNextAsync())
                    next.Enqueue(reader, reader.Current.At);
            }

            while (next.TryDequeue(out var reader, out _))
            {
                Print(reader.Current, isOneTask: false);
                if (await reader.MoveNextAsync())
                    next.Enqueue(reader, reader.Current.At);
            }
        }
        finally
        {
            foreach (var reader in readers)
                await reader.DisposeAsync();
        }
    }

    /// <summary>Prints lines as they arrive: sorting them would have to wait for silent services.</summary>
    private async Task FollowAllAsync(IReadOnlyList<LogSource> sources, CancellationToken ct)
    {
        var lines = Channel.CreateBounded<LogLine>(new BoundedChannelOptions(1000) { SingleReader = true });
        var reading = ReadAllAsync(sources, lines.Writer, ct);
        await foreach (var line in lines.Reader.ReadAllAsync(ct))
            Print(line, isOneTask: false);
        await reading;
    }

    private async Task ReadAllAsync(
        IReadOnlyList<LogSource> sources,
        ChannelWriter<LogLine> lines,
        CancellationToken ct
    )
    {
        try
        {
            await Task.WhenAll(
                sources.Select(async source =>
                {
                    await foreach (var line in ReadOrReportFailureAsync(source, ct))
                        await lines.WriteAsync(line, ct);
                })
            );
            lines.Complete();
        }
        catch (Exception ex)
        {
            // The loop that reads the channel reports the error.
            lines.Complete(ex);
        }
    }

    private void Print(LogLine line, bool isOneTask)
    {
        var isMissing = line.Stream == LogLine.OwnStream;
        _isAnyMissing |= isMissing;
        _isAnyShown |= !isMissing;
        if (style.IsJson)
            context.Printer.WriteLine(JsonFormatter.Format(line, ApiJsonContext.Default.LogLine, isIndented: false));
        else if (isMissing)
            context.Printer.WriteError(
                new CliException(ExitCode.Error, $"Some logs of {line.Task} are missing: {line.Text}")
            );
        else
            Write(line, FormatLine(line, isOneTask));
        if (query.Follow)
            context.Printer.Flush();
    }

    private string FormatLine(LogLine line, bool isOneTask)
    {
        var text = style.IsRaw ? line.Text : TerminalTextSanitizer.Sanitize(line.Text);
        var time = style.ShowsTime ? $"{line.At.UtcDateTime:yyyy-MM-ddTHH:mm:ss.ffffffZ} " : "";
        if (isOneTask || !style.ShowsTask)
            return time + text;
        _prefixWidth = Math.Max(_prefixWidth, line.Task.Length);
        return $"{context.Printer.Colorize(line.Task.PadRight(_prefixWidth), GetColour(line.Task))} | {time}{text}";
    }

    private void Write(LogLine line, string text)
    {
        if (line.Stream != "stderr")
        {
            context.Printer.WriteLine(text);
            return;
        }

        context.Printer.Flush();
        context.Printer.WriteNote(text);
    }

    private Colour GetColour(string task)
    {
        if (!_colours.TryGetValue(task, out var colour))
            _colours[task] = colour = TaskColours[_colours.Count % TaskColours.Length];
        return colour;
    }

    private sealed record LogSource(string Name, ApiRequest<LogLine> Request, bool IsOneTask)
    {
        public static LogSource FromService(ServiceItem service) =>
            new(service.FullName, ServiceApi.ReadLogs.Bind(service.Id.ToString()), IsOneTask: false);

        public static LogSource FromTask(string id) => new(id, TaskApi.ReadLogs.Bind(id), IsOneTask: true);
    }
}
