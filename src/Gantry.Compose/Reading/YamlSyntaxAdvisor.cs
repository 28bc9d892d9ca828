using System.Text.RegularExpressions;

namespace Gantry.Compose.Reading;

/// <summary>Guesses the most likely mistake in a line that is not valid YAML.</summary>
internal static partial class YamlSyntaxAdvisor
{
    /// <summary>Finds a tab used for indentation near the line that the parser reported.</summary>
    public static SourcePosition? FindTab(string text, SourcePosition position)
    {
        var first = Math.Max(1, position.Line - 1);
        foreach (var (i, line) in GetNearbyLines(text, position.Line).Index())
        {
            var indented = line.TrimStart(' ');
            if (indented.StartsWith('\t'))
                return position with { Line = first + i, Column = line.Length - indented.Length + 1 };
        }

        return null;
    }

    /// <param name="message">The parser's message.</param>
    public static string? Suggest(string text, int line, string message)
    {
        if (text.AsSpan().TrimStart().StartsWith("<"))
            return "This looks like a web page: download the raw file instead.";
        if (message.Contains("expected '-' indicator", StringComparison.Ordinal))
            return "Do not mix lines with and without a dash: use either `- NAME=value` or `NAME: value` for all of them.";
        if (
            message.Contains("quoted scalar", StringComparison.Ordinal)
            && (
                message.Contains("wrong indentation", StringComparison.Ordinal)
                || message.Contains("unexpected end", StringComparison.Ordinal)
            )
        )
            return "Check for an unclosed quote.";

        var lines = GetNearbyLines(text, line).ToList();
        if (lines.Any(HasVariableInFlow))
            return "Inside [ ] or { }, values with ${…} must be quoted.";
        if (lines.FirstOrDefault(l => TightKeyRegex().IsMatch(l)) is { } tight)
            return $"A space is missing after {ComposeProblemCollector.Quote(TightKeyRegex().Match(tight).Groups[1].Value)}.";
        if (lines.FirstOrDefault(l => TightDashRegex().IsMatch(l)) is not null)
            return "A space is missing after the dash.";
        if (message.Contains("expected key", StringComparison.Ordinal) && SuggestIndentation(text, line) is { } uneven)
            return uneven;
        return message.Contains("invalid mapping", StringComparison.Ordinal)
            ? "Quote the value if it contains ': ', or check the indentation."
            : null;
    }

    private static string? SuggestIndentation(string text, int line)
    {
        var above = text.Split('\n')
            .Take(line)
            .Index()
            .Where(l => l.Item.AsSpan().TrimStart() is { IsEmpty: false } rest && rest[0] is not '#')
            .TakeLast(2)
            .ToList();
        return
            above is [var upper, var lower]
            && lower.Index == line - 1
            && GetIndent(upper.Item) is var wide
            && GetIndent(lower.Item) is var narrow
            && narrow < wide
            ? $"This line is indented by {narrow} spaces, but line {upper.Index + 1} by {wide}: keys of the same mapping must start in the same column."
            : null;
    }

    private static int GetIndent(string line) => line.Length - line.AsSpan().TrimStart(' ').Length;

    private static bool HasVariableInFlow(string line)
    {
        var variable = line.IndexOf("${", StringComparison.Ordinal);
        return variable > 0 && line.AsSpan(0, variable).ContainsAny('[', '{');
    }

    // The parser reports the line after the mistake, or the one where the previous value started.
    private static IEnumerable<string> GetNearbyLines(string text, int line) =>
        text.Split('\n').Skip(Math.Max(0, line - 2)).Take(3);

    [GeneratedRegex(@"\A\s*(?:- )?([a-z_]+:)[^\s:/]")]
    private static partial Regex TightKeyRegex();

    [GeneratedRegex(@"\A\s*-[^\s-]")]
    private static partial Regex TightDashRegex();
}
