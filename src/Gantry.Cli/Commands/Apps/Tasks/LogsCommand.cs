using System.CommandLine;
using Gantry.Cli.Commands.Apps.Projects;
using Gantry.Cli.Output;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Apps.Tasks;

/// <summary><c>gantry logs STACK|SERVICE|TASK</c></summary>
internal static class LogsCommand
{
    public static Command Create(SharedArguments shared, bool isOfTask) =>
        Create(
            shared,
            isOfTask
                ? "Show the container logs of a task"
                : "Show the container logs of a service, a task or a whole stack",
            shared.CreateLogSourceArgument(),
            isOfTask,
            run: null
        );

    public static Command CreateInProject(SharedArguments shared)
    {
        var subjects = SharedArguments.ToVariadic(shared.CreateLogSourceArgument());
        subjects.Arity = ArgumentArity.ZeroOrMore;
        subjects.Description = "Services of the project, or any stack, service or task (default: the project)";
        var command = new Command("logs", "Show the logs of containers").With(subjects, shared.Common.Project.Name);
        return AddOptions(shared, command, async (context, query, style, ct) =>
        {
            var names = context.Get(subjects);
            var locator = new ProjectLocator(context, isChange: false);
            var target = names is []
                ? await locator.GetAsync("logs STACK|SERVICE", ct)
                : await locator.FindOwnerAsync(names, ct);
            var reader = new LogReader(target?.Context ?? context, query, style);
            return await (
                (target, names) switch
                {
                    (null, [var name]) => reader.RunAsync(name, isOfTask: false, ct),
                    (null, _) => throw CliException.CreateUsageError(
                        "Several names must all be services of the project in this folder.",
                        "Show the logs of their stack: gantry logs STACK"
                    ),
                    (_, [var name]) => reader.RunAsync(target.GetFullName(name), isOfTask: false, ct),
                    _ => reader.RunForStackAsync(target.Stack, [.. names.Select(target.GetFullName)], ct),
                }
            );
        });
    }

    /// <summary>Shows one run, as the tasks of others have the same names.</summary>
    public static Command CreateOfJob(SharedArguments shared) =>
        Create(
            shared,
            "Show the container logs of one run of a job",
            shared.CreateServiceArgument(),
            isOfTask: false,
            new Option<int?>("--run")
            {
                Description = "Number of the run to show (default: the last one)",
                HelpName = "N",
            }
        );

    /// <param name="run">Only for jobs.</param>
    private static Command Create(
        SharedArguments shared,
        string description,
        Argument<string> subject,
        bool isOfTask,
        Option<int?>? run
    )
    {
        var command = new Command("logs", description).With(subject);
        if (run is not null)
            command.Add(run);
        return AddOptions(shared, command, async (context, query, style, ct) =>
        {
            if (run is not null)
                query = query with
                {
                    Run = context.Get(run) ?? await FindLastRunAsync(context, context.Get(subject), ct),
                };
            return await new LogReader(context, query, style).RunAsync(context.Get(subject), isOfTask, ct);
        });
    }

    private static Command AddOptions(
        SharedArguments shared,
        Command command,
        Func<CommandContext, LogQuery, LogOutputOptions, CancellationToken, Task<int>> show
    )
    {
        var follow = new Option<bool>("--follow", "-f") { Description = "Keep running and show new output" };
        var since = new Option<string?>("--since")
        {
            Description =
                "Only show lines since this time, for example 2026-01-31T12:00:00Z, or 10m for ten minutes ago",
            HelpName = "TIME",
        };
        var until = new Option<string?>("--until")
        {
            Description =
                "Only show lines before this time, for example 2026-01-31T12:00:00Z, or 10m for ten minutes ago",
            HelpName = "TIME",
        };
        var tail = new Option<string?>("--tail", "-n")
        {
            Description = "Number of lines to show from the end of each task's output, or all (default all)",
            HelpName = "N",
        };
        var timestamps = new Option<bool>("--timestamps", "-t") { Description = "Show timestamps" };
        var noPrefix = new Option<bool>("--no-prefix", "--no-log-prefix")
        {
            Description = "Do not prefix lines with the task name",
        };
        var raw = new Option<bool>("--raw")
        {
            Description = "Keep terminal control sequences, such as colors, in the output",
        };
        var output = new Option<string?>("--output", "-o")
        {
            Description = "Output format: table (plain lines) or json (one object per line)",
            HelpName = "FORM",
            CompletionSources = { "table", "json" },
        };
        var task = new Option<string?>("--task")
        {
            Description = "Only show the task with this ID, even if it is no longer listed",
            HelpName = "ID",
        };
        var search = new LogSearchOptions();
        command.With(follow, since, until, tail, timestamps, noPrefix, raw, output, task);
        search.AddTo(command);
        return command.WithAction(shared, (context, ct) =>
        {
            var now = context.Time.GetUtcNow();
            var query = new LogQuery(
                context.Get(follow),
                TimeOptionParser.ParsePointInTime("--since", context.Get(since), now),
                TimeOptionParser.ParsePointInTime("--until", context.Get(until), now),
                ParseTail(context.Get(tail))
            )
            {
                TaskId = context.Get(task),
            };
            query = search.ApplyTo(query, context);
            var style = new LogOutputOptions(
                context.Get(timestamps),
                !context.Get(noPrefix),
                context.Get(raw),
                IsJson(context.Get(output))
            );
            if (style is { IsJson: true } and ({ ShowsTime: true } or { ShowsTask: false } or { IsRaw: true }))
                throw CliException.CreateUsageError(
                    "-o json always includes the task and the time and prints the line unchanged.",
                    "Remove -t, --no-prefix and --raw."
                );
            return show(context, query, style, ct);
        });
    }

    private static async Task<int?> FindLastRunAsync(CommandContext context, string service, CancellationToken ct)
    {
        var runs = await context.Api.CallAsync(JobApi.ListRuns.Bind(service), ct);
        return runs.Items.LastOrDefault(r => r.StartedAt is not null)?.Number
            ?? throw new CliException(
                ExitCode.NotFound,
                $"{service} has not run yet.",
                $"Run it with: gantry job run {service}"
            );
    }

    private static bool IsJson(string? output) =>
        output switch
        {
            null or "table" => false,
            "json" => true,
            _ => throw CliException.CreateUsageError($"-o {output}: must be table or json."),
        };

    private static string? ParseTail(string? text) =>
        text switch
        {
            null or "all" => null,
            _ when int.TryParse(text, out var lines) && lines >= 0 => text,
            _ => throw CliException.CreateUsageError($"--tail {text}: must be a number of lines, or all."),
        };
}

/// <summary>Selects the log lines to read.</summary>
/// <param name="Since">The start time, in RFC 3339 format.</param>
/// <param name="Tail">The number of most recent lines, or null for all lines.</param>
internal sealed record LogQuery(bool Follow, string? Since, string? Until, string? Tail)
{
    /// <summary>Number of a job's run; null for all.</summary>
    public int? Run { get; init; }

    public string? TaskId { get; init; }

    /// <summary>A regular expression; null for all lines.</summary>
    public string? Pattern { get; init; }

    public int? ContextLines { get; init; }

    public int? SearchSeconds { get; init; }

    public ApiRequest<LogLine> AddTo(ApiRequest<LogLine> request) =>
        request
            .WithQuery("follow", Follow)
            .WithQuery("since", Since)
            .WithQuery("until", Until)
            .WithQuery("tail", Tail)
            .WithQuery("run", Run)
            .WithQuery("taskId", TaskId)
            .WithQuery("grep", Pattern)
            .WithQuery("context", ContextLines)
            .WithQuery("grepSeconds", SearchSeconds);
}

/// <summary>Controls how log lines are printed.</summary>
internal sealed record LogOutputOptions(bool ShowsTime, bool ShowsTask, bool IsRaw, bool IsJson);
