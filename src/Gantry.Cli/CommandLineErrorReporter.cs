using System.CommandLine;
using System.CommandLine.Parsing;
using Gantry.Cli.Commands;
using Gantry.Cli.Output;

namespace Gantry.Cli;

/// <summary>Reports errors in a command line and suggests corrections.</summary>
internal static class CommandLineErrorReporter
{
    private const int MaxTypoDistance = 2;

    /// <summary>Detects unknown options, which the parser would accept as arguments: a stack called <c>--ys</c>.</summary>
    public static CliException? DetectUnknownOption(ParseResult parsed)
    {
        // Arguments after -- belong to the command in the container.
        var own = parsed.Tokens.TakeWhile(t => t.Type != TokenType.DoubleDash).ToHashSet();
        var arguments = parsed.CommandResult.Children.OfType<ArgumentResult>().SelectMany(a => a.Tokens);
        var unknown = arguments.FirstOrDefault(t => t.Value.Length > 1 && t.Value[0] == '-' && own.Contains(t));
        if (unknown is null)
            return null;
        var path = parsed.CommandResult.Command.GetFullName();
        return CliException.CreateUsageError(
            $"Unknown option {unknown.Value} for '{path}'.",
            FindNearest(parsed.CommandResult.Command, unknown.Value) is { } meant
                ? $"Did you mean '{meant}'? See {path} --help."
                : $"See {path} --help.");
    }

    public static CliException ToException(ParseResult parsed)
    {
        var command = parsed.CommandResult.Command;
        var path = parsed.CommandResult.Command.GetFullName();
        var wrong = parsed.UnmatchedTokens.Count > 0 ? parsed.UnmatchedTokens[0] : null;
        if (wrong is not null && FindNearest(command, wrong) is { } meant)
            return CliException.CreateUsageError($"Unknown command or argument '{wrong}' for '{path}'.", $"Did you mean '{meant}'? See {path} --help.");

        if (wrong?.Contains('=') == true && command.Options.Any(o => o.Name == "--follow") && command.Options.Any(o => o.Name == "--filter"))
            return CliException.CreateUsageError($"Unknown argument '{wrong}' for '{path}'.", $"-f means --follow here. To filter, use --filter {wrong}.");

        var message = command.Subcommands.Count > 0 && command.Action is null && wrong is null
            ? $"'{path}' needs a subcommand: {string.Join(", ", command.Subcommands.Where(c => !c.Hidden).Select(c => c.Name))}."
            : wrong is not null ? $"Unknown argument '{wrong}' for '{path}'." : parsed.Errors[0].Message;
        return CliException.CreateUsageError(message, $"See {path} --help.");
    }

    private static string? FindNearest(Command command, string typed)
    {
        var isOption = typed.StartsWith('-');
        var candidates = isOption
            ? command.Options.Where(o => !o.Hidden).Select(o => o.Name)
            : command.Subcommands.Where(c => !c.Hidden).Select(c => c.Name);
        return candidates
            .Select(name => (Name: name, Distance: GetEditDistance(name, typed)))
            .Where(c => c.Distance <= MaxTypoDistance || (typed.Length > 2 && c.Name.StartsWith(typed, StringComparison.Ordinal)))
            .OrderBy(c => c.Distance)
            .Select(c => c.Name)
            .FirstOrDefault();
    }

    /// <summary>Levenshtein distance: insertions, deletions and replacements from one word to the other.</summary>
    private static int GetEditDistance(string a, string b)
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
