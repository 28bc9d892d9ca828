using System.CommandLine;
using System.CommandLine.Parsing;
using Gantry.Output;

namespace Gantry.Commands;

/// <summary>Runs one command line: parses it, executes it, and converts every outcome to text and an exit code.</summary>
internal static class CommandLineRunner
{
    public static async Task<int> RunAsync(
        IReadOnlyList<string> args, CliEnvironment environment, CommandTreeExtension extension, CancellationToken ct)
    {
        var code = await OutcomeAsync(() => ParseAndRunAsync(args, environment, extension, ct), args, environment, ct);

        // Flushing the output can fail too. If the reader closed it early, the exit code stays the same.
        var flushed = await OutcomeAsync(() => FlushAsync(environment), args, environment, ct);
        return code == ExitCode.Ok ? flushed : code;
    }

    private static async Task<int> OutcomeAsync(
        Func<Task<int>> act, IReadOnlyList<string> args, CliEnvironment environment, CancellationToken ct)
    {
        var printer = new Printer(environment);
        var isDebug = args.Contains("--debug");
        try
        {
            return await act();
        }
        catch (CliException e)
        {
            printer.Error(e);
            if (isDebug)
                printer.Note(e.ToString());
            return e.ExitCode;
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            return ExitCode.Interrupted;
        }
        catch (OutputClosedException)
        {
            // `gantry ps | head -1`: the reader closed the output, which is not an error.
            return ExitCode.Ok;
        }
        catch (Exception e)
        {
            // The last boundary: a bug must end in an error message, not in a crash dump.
            printer.Error(new CliException(ExitCode.Error, $"Unexpected error: {e.Message}", "Run the command again with --debug and report the stack trace."));
            if (isDebug)
                printer.Note(e.ToString());
            return ExitCode.Error;
        }
    }

    private static async Task<int> ParseAndRunAsync(
        IReadOnlyList<string> args, CliEnvironment environment, CommandTreeExtension extension, CancellationToken ct)
    {
        // What scripts and installers ask of every program.
        if (args is ["--version"])
            args = ["version", "--client"];
        var root = CommandTree.Create(environment, extension, new CompletionNameProvider());
        var parsed = root.Parse(ExecArgumentSplitter.Separated(args), new ParserConfiguration { ResponseFileTokenReplacer = null });
        if (CommandLineErrorReporter.OfUnknownOption(parsed) is { } unknown)
            throw unknown;
        if (parsed.Errors.Count > 0)
            throw CommandLineErrorReporter.Of(parsed);

        var configuration = new InvocationConfiguration
        {
            Output = environment.Out,
            Error = environment.Error,
            EnableDefaultExceptionHandler = false,
            ProcessTerminationTimeout = null,
        };
        return await parsed.InvokeAsync(configuration, ct);
    }

    private static async Task<int> FlushAsync(CliEnvironment environment)
    {
        await environment.Out.FlushAsync(CancellationToken.None);
        return ExitCode.Ok;
    }
}

/// <summary>Reports errors in a command line and suggests corrections.</summary>
internal static class CommandLineErrorReporter
{
    private const int LongestTypo = 2;

    /// <summary>Detects unknown options, which the parser would accept as arguments: a stack called <c>--ys</c>.</summary>
    public static CliException? OfUnknownOption(ParseResult parsed)
    {
        // After -- come the words of the command in the container.
        var own = parsed.Tokens.TakeWhile(t => t.Type != TokenType.DoubleDash).ToHashSet();
        var arguments = parsed.CommandResult.Children.OfType<ArgumentResult>().SelectMany(a => a.Tokens);
        var unknown = arguments.FirstOrDefault(t => t.Value.Length > 1 && t.Value[0] == '-' && own.Contains(t));
        if (unknown is null)
            return null;
        var path = parsed.CommandResult.Command.GetFullName();
        return CliException.Usage(
            $"Unknown option {unknown.Value} for '{path}'.",
            Nearest(parsed.CommandResult.Command, unknown.Value) is { } meant
                ? $"Did you mean '{meant}'? See {path} --help."
                : $"See {path} --help.");
    }

    public static CliException Of(ParseResult parsed)
    {
        var command = parsed.CommandResult.Command;
        var path = parsed.CommandResult.Command.GetFullName();
        var wrong = parsed.UnmatchedTokens.Count > 0 ? parsed.UnmatchedTokens[0] : null;
        if (wrong is not null && Nearest(command, wrong) is { } meant)
            return CliException.Usage($"Unknown command or argument '{wrong}' for '{path}'.", $"Did you mean '{meant}'? See {path} --help.");

        if (wrong?.Contains('=') == true && command.Options.Any(o => o.Name == "--follow") && command.Options.Any(o => o.Name == "--filter"))
            return CliException.Usage($"Unknown argument '{wrong}' for '{path}'.", $"-f means --follow here. To filter, use --filter {wrong}.");

        var message = command.Subcommands.Count > 0 && command.Action is null && wrong is null
            ? $"'{path}' needs a subcommand: {string.Join(", ", command.Subcommands.Where(c => !c.Hidden).Select(c => c.Name))}."
            : wrong is not null ? $"Unknown argument '{wrong}' for '{path}'." : parsed.Errors[0].Message;
        return CliException.Usage(message, $"See {path} --help.");
    }

    private static string? Nearest(Command command, string typed)
    {
        var isOption = typed.StartsWith('-');
        var candidates = isOption
            ? command.Options.Where(o => !o.Hidden).Select(o => o.Name)
            : command.Subcommands.Where(c => !c.Hidden).Select(c => c.Name);
        return candidates
            .Select(name => (Name: name, Distance: Distance(name, typed)))
            .Where(c => c.Distance <= LongestTypo || (typed.Length > 2 && c.Name.StartsWith(typed, StringComparison.Ordinal)))
            .OrderBy(c => c.Distance)
            .Select(c => c.Name)
            .FirstOrDefault();
    }

    /// <summary>Levenshtein distance: insertions, deletions and replacements from one word to the other.</summary>
    private static int Distance(string a, string b)
    {
        var row = Enumerable.Range(0, b.Length + 1).ToArray();
        for (var i = 1; i <= a.Length; i++)
        {
            var diagonal = row[0];
            row[0] = i;
            for (var j = 1; j <= b.Length; j++)
            {
                var replaced = diagonal + (a[i - 1] == b[j - 1] ? 0 : 1);
                diagonal = row[j];
                row[j] = Math.Min(replaced, Math.Min(row[j], row[j - 1]) + 1);
            }
        }

        return row[b.Length];
    }
}
