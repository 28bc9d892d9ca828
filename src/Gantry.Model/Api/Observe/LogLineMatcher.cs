using System.Text.RegularExpressions;

namespace Gantry.Model.Api;

/// <summary>Selects the lines of one container that match a pattern, those around them, and all messages about gaps.</summary>
/// <param name="pattern">Null selects every line.</param>
public sealed class LogLineMatcher(Regex? pattern, int context)
{
    private readonly Queue<LogLine> _before = new();
    private int _after;

    /// <param name="text">What the reader will see of it; null for all.</param>
    /// <returns>The lines to show because of this one.</returns>
    public LogLine[] Add(LogLine line, string? text = null)
    {
        if (pattern is null || line.Stream == LogLine.OwnStream)
            return [line];
        // The user searches for what is shown, which has no colour codes.
        if (pattern.IsMatch(TerminalTextSanitizer.Sanitize(text ?? line.Text)))
        {
            LogLine[] lines = [.. _before.Select(ToContext), line with { Kind = LogLine.Match }];
            _before.Clear();
            _after = context;
            return lines;
        }

        if (_after > 0)
        {
            _after--;
            return [ToContext(line)];
        }

        _before.Enqueue(line);
        if (_before.Count > context)
            _before.Dequeue();
        return [];
    }

    private static LogLine ToContext(LogLine line) => line with { Kind = LogLine.Context };
}
