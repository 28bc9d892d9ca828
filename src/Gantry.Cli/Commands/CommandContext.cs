using System.Collections.ObjectModel;
using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Client;
using Gantry.Compose.Writing;
using Gantry.Model.Api;
using Gantry.Model.ProjectFiles;

namespace Gantry.Cli.Commands;

/// <summary>The context of one command run: the parsed arguments, the target server and the output.</summary>
internal sealed class CommandContext(
    ParseResult parseResult,
    SharedArguments shared,
    ApiClientConfiguration? target = null
)
{
    private static readonly OutputFormat TableForm = new OutputFormat.Table(IsWide: false);

    private ApiClient? _api;

    public SharedOptions Common => shared.Common;

    public CliEnvironment Environment => shared.Environment;

    public TimeProvider Time => shared.Environment.Time;

    public Printer Printer { get; } = new(shared.Environment);

    public ApiClient Api => _api ??= new ApiClient(Target, Time, Printer.WriteWarning);

    public ApiClientConfiguration Target =>
        target ?? ApiClientConfigurationResolver.Resolve(Get(Common.Host), Get(Common.Context), Environment.Variable);

    public bool IsQuiet => Get(Common.Quiet);

    /// <summary>Whether a user can see a question and answer it.</summary>
    public bool IsInteractive => Environment.InIsTerminal && Environment.OutIsTerminal;

    public bool IsDryRun => Get(Common.DryRun);

    public IReadOnlyList<string> AcceptedDangers => GetAll(Common.Accept);

    /// <summary>Those of the options, and those that the user has given at a prompt since.</summary>
    public List<FileAnswer> FileAnswers =>
        field ??= [
            .. from pair in new (string Kind, Option<string[]> Option)[]
            {
                (FileAnswer.Config, Common.ConfigFiles),
                (FileAnswer.Data, Common.DataFiles),
                (FileAnswer.Replace, Common.ReplaceFiles),
            }
            from path in GetAll(pair.Option)
            select new FileAnswer(pair.Kind, ProjectPath.Normalize(path)),
        ];

    /// <summary>Refuses a danger that this machine has found, unless the user has accepted it.</summary>
    /// <exception cref="CliException">It is not accepted.</exception>
    public void ThrowIfNotAccepted(Danger danger)
    {
        if (!AcceptedDangers.Contains(danger.Name))
            throw ApiProblemTranslator.ToException(Danger.ToProblem([danger]));
    }

    /// <summary>Adds the dangers that the user accepts, and the answers about files.</summary>
    public ApiRequest<T> WithAnswers<T>(ApiRequest<T> change) => change.Accept(AcceptedDangers).Answer(FileAnswers);

    /// <summary>Returns a context for the same command that talks to another server.</summary>
    public CommandContext WithTarget(ApiClientConfiguration other) => new(parseResult, shared, other);

    /// <summary>Sends a change, as a dry run if <c>--dry-run</c> was given.</summary>
    public Task<T> ChangeAsync<T>(ApiRequest<T> change, CancellationToken ct) =>
        Api.CallAsync(change.AsDryRun(IsDryRun), ct);

    public T? Get<T>(Option<T> option) => parseResult.GetValue(option);

    public T Get<T>(Argument<T> argument) => parseResult.GetValue(argument)!;

    /// <summary>The values as typed, in order; empty if the option was not given.</summary>
    public IReadOnlyList<string> GetAll(Option<string[]> option) => parseResult.GetValue(option) ?? [];

    public bool IsGiven(Option option) => parseResult.GetResult(option) is { Implicit: false };

    public IReadOnlyList<string> Filters =>
        GetAll(Common.Filter) is { Count: > 0 } specified ? specified : GetAll(Common.LongFilter);

    /// <exception cref="CliException">
    /// Both <c>-q</c> and <paramref name="output"/> were given, where <c>-q</c> prints nothing.
    /// </exception>
    public void RejectQuietWithOutput(Option output)
    {
        if (Get(Common.Silent) && IsGiven(output))
            throw CliException.CreateUsageError($"-q prints nothing and cannot be used with {output.Name}.");
    }

    public OutputFormat GetOutputFormat(OutputFormat? fallback = null) =>
        OutputFormat.Parse(Get(Common.Output), Get(Common.Format), IsQuiet, fallback ?? TableForm);

    public ListPrinter<T> CreateListPrinter<T>(TableDefinition<T> table, OutputFormat? fallback = null)
        where T : class =>
        new(Printer, table, GetOutputFormat(fallback), ItemFilter<T>.Parse(table, Filters), Get(Common.NoTrunc));

    /// <summary>Fetches and prints a list; with <c>--watch</c> also its changes.</summary>
    /// <param name="defineTable">
    /// Called only if the records must be parsed, which takes longer than the rest of a short command.
    /// </param>
    public async Task<int> ListAsync<T>(
        ApiRequest<ListResponse<T>> request,
        Func<TableDefinition<T>> defineTable,
        CancellationToken ct
    )
        where T : class
    {
        if (Get(Common.Watch))
            return await new ListWatchPrinter<T>(this, defineTable()).RunAsync(request, ct);

        if (GetOutputFormat() is OutputFormat.Json && Filters.Count == 0)
        {
            Printer.WriteLine(JsonFormatter.Format(await Api.GetBytesAsync(request, ct)));
            return ExitCode.Ok;
        }

        return await ListInStackAsync(request, owner: null, defineTable, ct);
    }

    /// <summary>Fetches and prints a list once. The list may also be empty because its owner does not exist.</summary>
    /// <param name="owner">Reads the owner. It is sent if the list is empty, so that a mistyped name is reported. Null
    /// if the list has no owner.</param>
    public async Task<int> ListInStackAsync<T>(
        ApiRequest<ListResponse<T>> request,
        ApiRequest? owner,
        Func<TableDefinition<T>> defineTable,
        CancellationToken ct
    )
        where T : class
    {
        var listPrinter = CreateListPrinter(defineTable());
        var list = await Api.CallAsync(request, ct);
        if (owner is not null && list.Items.Count == 0)
            _ = await Api.GetBytesAsync(owner, ct);
        listPrinter.Print(list);
        return ExitCode.Ok;
    }

    /// <summary>
    /// Fetches and prints objects of one kind, as JSON by default; with <c>--watch</c> also their changes.
    /// </summary>
    /// <param name="list">The list that contains the objects.</param>
    public async Task<int> InspectAsync<T>(
        ApiRoute<T> route,
        ApiRequest<ListResponse<T>> list,
        IReadOnlyList<string> names,
        Func<TableDefinition<T>> defineTable,
        CancellationToken ct
    )
        where T : class
    {
        var table = defineTable();
        var form = new OutputFormat.Json();
        var listPrinter = CreateListPrinter(table, form);
        var found = new HashSet<string>();
        var code = await PerObjectCommandRunner.RunAsync(
            this,
            names,
            async name =>
            {
                var item = await Api.CallAsync(route.Bind(name), ct);
                found.Add(table.Key(item));
                if (!Get(Common.Watch))
                    listPrinter.PrintOne(item);
                return ExitCode.Ok;
            },
            ct
        );
        if (!Get(Common.Watch) || found.Count == 0 || code == ExitCode.Interrupted)
            return code;

        // The API cannot watch single objects, so watch the list and show only these.
        var watched = table with { Scope = item => found.Contains(table.Key(item)) };
        var watch = new ListWatchPrinter<T>(this, watched, form);
        return await watch.RunAsync(list, ct) is not ExitCode.Ok and var ended ? ended : code;
    }

    /// <summary>Returns the output format for a single document.</summary>
    /// <exception cref="CliException">A format for lists was requested.</exception>
    public OutputFormat GetDocumentFormat()
    {
        var format = OutputFormat.Parse(Get(Common.Output), Get(Common.Format), isQuiet: false, TableForm);
        return format is OutputFormat.Template { Text.IsTable: true }
            ? throw CliException.CreateUsageError(
                "This command does not print a list, so it cannot print a table.",
                "Remove 'table' from --format."
            )
            : format;
    }

    /// <param name="name">The name printed by <c>-o name</c>.</param>
    /// <param name="type">
    /// Called only if needed: initializing JSON takes a fifth of the time of a short command.
    /// </param>
    public void PrintDocument<T>(
        OutputFormat format,
        T document,
        string name,
        Func<JsonTypeInfo<T>> type,
        Action<T> forPeople
    )
    {
        switch (format)
        {
            case OutputFormat.Json:
                Printer.WriteLine(JsonFormatter.Format(document, type()));
                break;
            case OutputFormat.JsonLines:
                Printer.WriteLine(JsonFormatter.Format(document, type(), isIndented: false));
                break;
            case OutputFormat.Yaml:
                Printer.WriteLine(YamlWriter.Format(document, type()));
                break;
            case OutputFormat.Names:
                Printer.WriteLine(name);
                break;
            case OutputFormat.Template { Text: var template }:
                Printer.WriteLine(
                    template.Write(
                        ReadOnlyDictionary<string, string>.Empty,
                        JsonSerializer.SerializeToElement(document, type())
                    )
                );
                break;
            default:
                forPeople(document);
                break;
        }
    }
}
