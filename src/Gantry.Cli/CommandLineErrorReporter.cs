using System.CommandLine;
using System.CommandLine.Parsing;
using Gantry.Cli.Commands;
using Gantry.Cli.Output;

namespace Gantry.Cli;

/// <summary>Reports errors in a command line and suggests corrections.</summary>
internal static class CommandLineErrorReporter
{
    private const int MaxTypoDistance = 2;

    /// <summary>
    /// Detects unknown options, which the parser would accept as arguments: a stack called <c>--ys</c>.
    /// </summary>
    public static CliException? DetectUnknownOption(ParseResult parseResult)
    {
        // Arguments after -- belong to the command in the container.
        var own = parseResult.Tokens.TakeWhile(t => t.Type != TokenType.DoubleDash).ToHashSet();
        var arguments = parseResult.CommandResult.Children.OfType<ArgumentResult>().SelectMany(a => a.Tokens);
        var unknown = arguments.FirstOrDefault(t => t.Value.Length > 1 && t.Value[0] == '-' && own.Contains(t));
        if (unknown is null)
            return null;
        var path = parseResult.CommandResult.Command.GetFullName();
        var option = RemoveOptionValue(unknown.Value);
        return CliException.CreateUsageError(
            $"Unknown option {option} for '{path}'.",
            FindHint(parseResult.CommandResult.Command, option) ?? $"See {path} --help."
        );
    }

    public static CliException ToException(ParseResult parseResult)
    {
        var command = parseResult.CommandResult.Command;
        var path = command.GetFullName();
        if (parseResult.UnmatchedTokens.Count > 0)
            return DescribeUnmatched(parseResult, RemoveOptionValue(parseResult.UnmatchedTokens[0]));

        var message = parseResult.Errors[0].Message;
        if (command.Subcommands.Count > 0 && command.Action is null)
            message =
                $"'{path}' needs a subcommand: {string.Join(", ", command.Subcommands.Where(c => !c.Hidden).Select(c => c.Name))}.";
        return CliException.CreateUsageError(message, HabitHints.FindGeneral(command) ?? $"See {path} --help.");
    }

    /// <summary>Detects Compose's options before a command that works on no project, where they would have no effect.</summary>
    public static CliException? DetectUnusedProjectOption(ParseResult parseResult)
    {
        var command = parseResult.CommandResult.Command;
        var project = parseResult.RootCommandResult.Command.Options.Where(option => !option.Recursive).ToList();
        var unused = project.Find(option => parseResult.GetResult(option) is { Implicit: false });
        return unused is null || command.Options.Intersect(project).Any()
            ? null
            : CliException.CreateUsageError(
                $"{unused.Name} cannot be used with '{command.GetFullName()}'.",
                $"See {command.GetFullName()} --help."
            );
    }

    private static CliException DescribeUnmatched(ParseResult parseResult, string word)
    {
        // The parser skips an unknown first word, such as the 'compose' of a habit.
        var root = parseResult.RootCommandResult.Command;
        var isHabit = word == parseResult.Tokens[0].Value && HabitHints.Find(root, word) is not null;
        var command = isHabit ? root : parseResult.CommandResult.Command;
        var path = command.GetFullName();
        if (FindHint(command, word) is { } hint)
            return CliException.CreateUsageError($"Unknown command or argument '{word}' for '{path}'.", hint);

        var message = $"Unknown argument '{word}' for '{path}'.";
        var options = command.Options.Select(option => option.Name).ToList();
        if (word.Contains('=') && options.Contains("--follow") && options.Contains("--filter"))
            return CliException.CreateUsageError(message, $"-f means --follow here. To filter, use --filter {word}.");
        var general = word.StartsWith('-') ? null : HabitHints.FindGeneral(command);
        return CliException.CreateUsageError(message, general ?? $"See {path} --help.");
    }

    // The value may be a password.
    private static string RemoveOptionValue(string word) => word.StartsWith('-') ? word.Split('=')[0] : word;

    private static string? FindHint(Command command, string word) =>
        HabitHints.Find(command, word)
        ?? (
            FindNearest(command, word) is { } nearest
                ? $"Did you mean '{nearest}'? See {command.GetFullName()} --help."
                : null
        );

    private static string? FindNearest(Command command, string input)
    {
        var isOption = input.StartsWith('-');
        var candidates = isOption
            ? command.Options.Where(o => !o.Hidden).Select(o => o.Name)
            : command.Subcommands.Where(c => !c.Hidden).Select(c => c.Name);
        return candidates
            .Select(name => (Name: name, Distance: GetEditDistance(name, input)))
            .Where(c =>
                c.Distance <= Math.Min(MaxTypoDistance, Math.Max(isOption ? 1 : 0, input.TrimStart('-').Length / 3))
                || (input.Length > 2 && c.Name.StartsWith(input, StringComparison.Ordinal))
            )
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
