using System.Text.RegularExpressions;

namespace Gantry.Web.Parts;

/// <summary>Recognizes the level of a line in the ways that programs usually write it.</summary>
public static partial class LogLineSeverityParser
{
    /// <summary>The level is near the beginning: later, the same word is part of a sentence.</summary>
    private const int MaxPrefixLength = 80;

    public static LogLineSeverity Parse(string line)
    {
        var match = WordRegex().Match(line, 0, Math.Min(line.Length, MaxPrefixLength));
        return !match.Success
            ? LogLineSeverity.None
            : char.ToLowerInvariant(match.Value[0]) switch
            {
                'w' => LogLineSeverity.Warning,
                'd' or 't' => LogLineSeverity.Debug,
                _ => LogLineSeverity.Error,
            };
    }

    [GeneratedRegex(
        @"\b(error|err|fatal|critical|crit|panic|emerg|fail|warning|warn|debug|dbg|trace)\b",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant
    )]
    private static partial Regex WordRegex();
}
