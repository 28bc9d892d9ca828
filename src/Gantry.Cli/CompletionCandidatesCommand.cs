using System.CommandLine;
using System.CommandLine.Completions;
using System.CommandLine.Parsing;
using Gantry.Cli.Commands;
using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Cli;

/// <summary>
/// <c>gantry __complete -- WORD…</c>: prints the candidates for the last word. For completion scripts.
/// </summary>
internal static class CompletionCandidatesCommand
{
    public static Command Create(SharedArguments shared, CommandTreeExtension extension)
    {
        var words = new Argument<string[]>("WORD") { Arity = ArgumentArity.ZeroOrMore };
        return new Command("__complete", "Print the completions that the completion scripts request") { Hidden = true }
            .With(words)
            .WithAction(shared, async (context, ct) =>
            {
                foreach (var candidate in await GetCandidatesAsync(context, context.Get(words), extension, ct))
                    context.Printer.WriteLine(TerminalTextSanitizer.Sanitize(candidate));
                return ExitCode.Ok;
            });
    }

    private static async Task<IReadOnlyList<string>> GetCandidatesAsync(
        CommandContext context,
        IReadOnlyList<string> words,
        CommandTreeExtension extension,
        CancellationToken ct
    )
    {
        var names = new CompletionNameProvider();
        var root = CommandTree.Create(context.Environment, extension, names);
        var candidates = GetCandidates(root, words);
        if (names.Requested.Count == 0)
            return candidates;
        await new CompletionNameCache(context.Environment, root.Parse(words)).FetchAsync(names, ct);
        return GetCandidates(root, words);
    }

    private static List<string> GetCandidates(RootCommand root, IReadOnlyList<string> words)
    {
        var last = words.Count > 0 ? words[^1] : "";
        return
        [
            .. GetCompletions(root, words, last)
                .Select(c => c.InsertText ?? c.Label)
                .Where(c =>
                    c.StartsWith(last, StringComparison.Ordinal) && (last.StartsWith('-') || !c.StartsWith('-'))
                )
                .Distinct()
                .Order(StringComparer.Ordinal),
        ];
    }

    // By default the parser offers the values of all arguments of a command, and treats the empty word under the cursor
    // as the end of the previous one.
    private static IEnumerable<CompletionItem> GetCompletions(
        RootCommand root,
        IReadOnlyList<string> words,
        string last
    )
    {
        var parseResult = root.Parse(words);
        if (!last.StartsWith('-') && FindOwner(parseResult) is { } owner)
            return owner.GetCompletions(parseResult.GetCompletionContext());
        if (last.Length > 0)
            return parseResult.GetCompletions(null);
        var before = root.Parse([.. words.SkipLast(1)]);
        return before.Tokens is [.., { Type: TokenType.Argument }] ? [] : before.GetCompletions(null);
    }

    /// <returns>The argument or option to which the last word belongs; null if there is none.</returns>
    private static Symbol? FindOwner(ParseResult parseResult)
    {
        if (parseResult.Tokens.Count == 0)
            return null;
        var last = parseResult.Tokens[^1];
        for (var command = parseResult.CommandResult; command is not null; command = command.Parent as CommandResult)
        {
            if (
                command.Children.LastOrDefault(c =>
                    c is not CommandResult && c.Tokens is [.., var token] && token == last
                ) is
                { } owner
            )
                return owner is ArgumentResult argument ? argument.Argument : (owner as OptionResult)?.Option;
        }

        return null;
    }
}
