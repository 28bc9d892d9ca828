using Gantry.Cli.Output;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Wire;

namespace Gantry.Cli.Commands.Apps.Tasks;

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

    public async Task<int> RunAsync(string subject, bool isOfTask, CancellationToken ct) =>
        await PrintAsync(isOfTask ? LogSource.FromTask(subject) : await ResolveSourceAsync(subject, ct), _ => true, ct);

    /// <param name="names">Full names of services and tasks; empty for all.</param>
    public Task<int> RunForStackAsync(string stack, IReadOnlyList<string> names, CancellationToken ct) =>
        PrintAsync(
            new LogSource(StackApi.ReadLogs.Bind(stack), IsOneTask: false),
            line =>
                names is []
                || line.Stream == LogLine.OwnStream
                || names.Any(name => $"{line.Task}.".StartsWith($"{name}.", StringComparison.Ordinal)),
            ct
        );

    private async Task<int> PrintAsync(LogSource source, Func<LogLine, bool> isShown, CancellationToken ct)
    {
        await foreach (var line in ReadLines(source, ct))
        {
            if (isShown(line))
                Print(line, source.IsOneTask);
        }

        return (_isAnyMissing, _isAnyShown) switch
        {
            (false, _) => ExitCode.Ok,
            (true, true) => ExitCode.Partial,
            (true, false) => ExitCode.Error,
        };
    }

    private async Task<LogSource> ResolveSourceAsync(string subject, CancellationToken ct)
    {
        // Names of stacks have no dot; those of services and tasks may. Tasks are tried last.
        if (
            query.Run is null
            && !subject.Contains('.')
            && await context.Api.FindAsync(StackApi.ListServices.Bind(subject), ct) is not null
        )
            return new LogSource(StackApi.ReadLogs.Bind(subject), IsOneTask: false);
        try
        {
            var service = await context.Api.CallAsync(ServiceApi.Get.Bind(subject), ct);
            return LogSource.FromService(service);
        }
        catch (CliException ex) when (ex.ExitCode == ExitCode.NotFound)
        {
            return LogSource.FromTask(subject);
        }
    }

    private IAsyncEnumerable<LogLine> ReadLines(LogSource source, CancellationToken ct) =>
        query.Follow
            ? new LogFollower(context.Api, query, context.Time).ReadAsync(source.Request, ct)
            : context.Api.ReadLinesAsync(query.AddTo(source.Request), LogLineFormat.Read, ct);

    private void Print(LogLine line, bool isOneTask)
    {
        var isMissing = line.Stream == LogLine.OwnStream;
        // Every busy service reaches the limits of its log. That fails only a request for lines of that time.
        var isExpected = line.Kind == LogLine.Discarded && query.Since is null;
        _isAnyMissing |= isMissing && !isExpected;
        _isAnyShown |= !isMissing;
        if (style.IsJson)
            context.Printer.WriteLine(JsonFormatter.Format(line, ApiJsonContext.Default.LogLine, isIndented: false));
        else if (isExpected)
            context.Printer.WriteNote(TerminalTextSanitizer.Sanitize($"note: {line.Task}: {line.Text}"));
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

    private sealed record LogSource(ApiRequest<LogLine> Request, bool IsOneTask)
    {
        public static LogSource FromService(ServiceItem service) =>
            new(ServiceApi.ReadLogs.Bind(service.Id.ToString()), IsOneTask: false);

        public static LogSource FromTask(string id) => new(TaskApi.ReadLogs.Bind(id), IsOneTask: true);
    }
}
