using System.CommandLine;

namespace Gantry.Commands;

/// <summary>
/// Options that several commands share. Each is a single object, so its value is found wherever it was typed, and is
/// created on first use.
/// </summary>
internal sealed class SharedOptions(CompletionNameProvider names)
{
    private const string FilterText =
        "Only show items that match KEY=VALUE; an unknown KEY lists the valid ones. Repeat a key to allow several values; different keys must all match";

    public Option<string?> Host => field ??= new("--host", "-H")
    {
        Description = "Server to connect to: unix:///PATH or https://HOST[:PORT]. Default: GANTRY_HOST, then the current context, then the local socket",
        HelpName = "ADDRESS",
        Recursive = true,
    };

    public Option<string?> Context => field ??= new("--context")
    {
        Description = "Context to use instead of the current one",
        HelpName = "NAME",
        Recursive = true,
        CompletionSources = { _ => names.Of(CompletionNameKind.Context) },
    };

    public Option<bool> Debug => field ??= new("--debug")
    {
        Description = "Print gantry's own stack trace if an error occurs",
        Recursive = true,
    };

    public Option<string?> Output => field ??= new("--output", "-o")
    {
        Description = "Output format: table, wide, json, yaml or name",
        HelpName = "FORM",
        CompletionSources = { "table", "wide", "json", "yaml", "name" },
    };

    public Option<string?> Format => field ??= new("--format")
    {
        Description = "Output format as in docker: json (one object per line), table, or a template such as '{{.Name}}'",
        HelpName = "TEMPLATE",
    };

    public Option<bool> Quiet => field ??= new("--quiet", "-q") { Description = "Only print IDs" };

    /// <summary>For commands that do not list ids.</summary>
    public Option<bool> Silent => field ??= new("--quiet", "-q") { Description = "Print nothing; only set the exit code" };

    public Option<bool> NoTrunc => field ??= new("--no-trunc") { Description = "Do not truncate output" };

    public Option<string[]> Filter => field ??= new("--filter", "-f") { Description = FilterText, HelpName = "KEY=VALUE" };

    /// <summary>For commands in which <c>-f</c> means <c>--follow</c>.</summary>
    public Option<string[]> LongFilter => field ??= new("--filter") { Description = FilterText, HelpName = "KEY=VALUE" };

    public Option<bool> Watch => field ??= new("--watch", "-w") { Description = "Keep running and update the output when something changes" };

    public Option<bool> Yes => field ??= new("--yes", "-y") { Description = "Do not ask for confirmation" };

    public Option<bool> Detach => field ??= new("--detach", "-d") { Description = "Exit immediately; the operation continues in the background" };

    public Option<bool> DryRun => field ??= new("--dry-run") { Description = "Show what would change without changing anything" };

    public TimeoutOption Timeout => field ??= new("The operation", minutes: 10);

    public Option<string?> Progress => field ??= new("--progress")
    {
        Description = "Progress output: auto, plain (one line per change), json (one object per change) or none",
        HelpName = "FORM",
        CompletionSources = { "auto", "plain", "json", "none" },
    };
}

/// <summary>The <c>--timeout</c> option of commands that wait for an operation on the server, which continues without them.</summary>
internal sealed class TimeoutOption(string what, int minutes)
{
    public Option<string?> Option { get; } = new("--timeout")
    {
        Description = $"How long to wait for completion, for example 90s or 10m; 0 waits forever (default {minutes}m). {what} continues even after the timeout",
        HelpName = "DURATION",
    };

    /// <returns>Null: no timeout.</returns>
    public TimeSpan? Of(CommandContext session) => session.Get(Option) switch
    {
        null => TimeSpan.FromMinutes(minutes),
        "0" => null,
        var text => TimeOptionParser.Parse("--timeout", text),
    };
}

internal static class CommandBuilderExtensions
{
    /// <returns>For example <c>gantry stack ls</c>.</returns>
    public static string GetFullName(this Command command) =>
        command.Parents.FirstOrDefault() is Command parent ? $"{parent.GetFullName()} {command.Name}" : "gantry";

    extension(Command command)
    {
        /// <summary>Sets the command's action, which returns the exit code.</summary>
        public Command Does(SharedArguments parts, Func<CommandContext, CancellationToken, Task<int>> action)
        {
            command.SetAction((parsed, ct) => action(new CommandContext(parsed, parts), ct));
            return command;
        }

        /// <summary>Adds the options of commands that list objects.</summary>
        /// <param name="canTruncate">Whether the command's tables truncate values.</param>
        /// <param name="filter">Replaces the default filter option, which also has <c>-f</c>.</param>
        public Command Shows(SharedArguments parts, bool canWatch = false, bool canTruncate = true, Option<string[]>? filter = null)
        {
            command.With(parts.Common.Output, parts.Common.Format, parts.Common.Quiet, filter ?? parts.Common.Filter);
            if (canTruncate)
                command.Add(parts.Common.NoTrunc);
            if (canWatch)
                command.Add(parts.Common.Watch);
            return command;
        }

        /// <summary>Adds the options of commands that show objects by name.</summary>
        public Command Inspects(SharedArguments parts) =>
            command.With(parts.Common.Output, parts.Common.Format, parts.Common.Quiet, parts.Common.NoTrunc, parts.Common.Watch);

        /// <summary>Adds the options of commands that change a stack or service and wait for it.</summary>
        public Command Changes(SharedArguments parts)
        {
            command.Add(parts.Common.Detach);
            command.Add(parts.Common.DryRun);
            command.Add(parts.Common.Timeout.Option);
            command.Add(parts.Common.Progress);
            command.Add(parts.Common.Quiet);
            command.Add(parts.Common.Output);
            return command;
        }

        public Command With(params ReadOnlySpan<Symbol> symbols)
        {
            foreach (var symbol in symbols)
            {
                if (symbol is Option option)
                    command.Add(option);
                else if (symbol is Argument argument)
                    command.Add(argument);
                else if (symbol is Command inner)
                    command.Add(inner);
            }

            return command;
        }
    }
}
