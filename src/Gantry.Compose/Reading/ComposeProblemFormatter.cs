using System.Globalization;
using System.Text;
using Gantry.Model.Stacks;

namespace Gantry.Compose.Reading;

/// <summary>
/// Formats problems for display. An error shows its position, message, the line with a caret below it, and the likely
/// fix. Warnings and notes take one line each, so that a file with twenty unset variables stays readable.
/// </summary>
public static class ComposeProblemFormatter
{
    private const int ShownWidth = 100;

    /// <param name="bundle">The bundle with the files from which lines are quoted.</param>
    public static string Write(IEnumerable<ComposeProblem> problems, Bundle bundle)
    {
        var files = ListQuotable(bundle)
            .GroupBy(f => f.Path)
            .ToDictionary(g => g.Key, g => g.First().Content.Split('\n'));
        var text = new StringBuilder();
        foreach (var problem in problems)
        {
            if (problem.Severity is not ProblemSeverity.Error)
            {
                text.Append(problem).Append(" [").Append(problem.Code).Append("]\n");
                continue;
            }

            text.Append(
                CultureInfo.InvariantCulture,
                $"{problem.File}:{problem.Line}:{problem.Column}: {problem.SeverityName}: {problem.Message} [{problem.Code}]\n"
            );
            if (files.TryGetValue(problem.File, out var lines) && problem.Line >= 1 && problem.Line <= lines.Length)
                AppendQuote(text, problem, lines[problem.Line - 1].TrimEnd('\r'));
            if (problem.Hint is not null)
                text.Append("  ").Append(problem.Hint).Append('\n');
        }

        return text.ToString();
    }

    /// <summary>Formats a problem on one line and without its severity, which the caller shows.</summary>
    public static string FormatSingleLine(ComposeProblem problem) =>
        $"{problem.File}:{problem.Line}:{problem.Column}: {problem.Message}{(problem.Hint is null ? "" : " " + problem.Hint)}";

    /// <summary>
    /// Returns the line of a problem without control characters; null if the bundle does not have it.
    /// </summary>
    public static string? GetSourceLine(ComposeProblem problem, Bundle bundle) =>
        ListQuotable(bundle)
            .FirstOrDefault(f => f.Path == problem.File)
            ?.Content.Split('\n')
            .ElementAtOrDefault(problem.Line - 1)
            is { } line
            ? ReplaceControlCharacters(line.TrimEnd('\r'))
            : null;

    // The line of an env file often has a password.
    private static IEnumerable<BundleFile> ListQuotable(Bundle bundle) =>
        bundle.ComposeFiles.Concat(
            bundle.Files.Where(file => Path.GetExtension(file.Path) is ".yaml" or ".yml" or ".json")
        );

    private static void AppendQuote(StringBuilder text, ComposeProblem problem, string line)
    {
        var column = Math.Clamp(problem.Column - 1, 0, line.Length);
        var from = Math.Max(0, column - (ShownWidth / 2));
        var displayText = line.Substring(from, Math.Min(ShownWidth, line.Length - from));
        var number = problem.Line.ToString(CultureInfo.InvariantCulture);

        // Keep tabs before the caret, so that both lines have the same width; other control characters could move the
        // cursor.
        var gap = string.Concat(line.AsSpan(from, column - from).ToArray().Select(c => c is '\t' ? '\t' : ' '));
        text.Append("  ").Append(number).Append(" | ").Append(ReplaceControlCharacters(displayText)).Append('\n');
        text.Append("  ").Append(' ', number.Length).Append(" | ").Append(gap).Append("^\n");
    }

    private static string ReplaceControlCharacters(string line) =>
        string.Concat(line.Select(c => char.IsControl(c) && c is not '\t' ? '?' : c));
}
