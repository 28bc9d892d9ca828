using Gantry.Compose.Reading;

namespace Gantry.Compose.Interpolation;

/// <summary>Parses <c>$</c> in values. source: compose-spec interpolation.md, compose-go template.go</summary>
internal static class VariableReferenceParser
{
    private static readonly string[] Operators = [":-", ":?", ":+", "-", "?", "+"];

    /// <summary>Parses the reference that starts with the <c>$</c> at <paramref name="start"/>.</summary>
    /// <returns>Null if the character is a plain dollar sign.</returns>
    public static VariableReference? ReadAt(string text, int start, out InterpolationError? error)
    {
        error = null;
        var next = start + 1;
        if (next >= text.Length)
            return null;
        if (text[next] is '{')
            return ReadBraced(text, start, out error);

        var end = FindNameEnd(text, next);
        return end == next ? null : new VariableReference(text[next..end], "", "", end);
    }

    private static VariableReference? ReadBraced(string text, int start, out InterpolationError? error)
    {
        var nameStart = start + 2;
        var nameEnd = FindNameEnd(text, nameStart);
        var rest = text.AsSpan(nameEnd);
        error = CreateSyntaxError(text, start);
        if (nameEnd == nameStart || rest.IsEmpty)
            return null;

        if (rest[0] is '}')
        {
            error = null;
            return new VariableReference(text[nameStart..nameEnd], "", "", nameEnd + 1);
        }

        foreach (var candidate in Operators)
        {
            if (!rest.StartsWith(candidate))
                continue;
            var argument = nameEnd + candidate.Length;
            var close = FindClosingBrace(text, argument);
            if (close < 0)
                return null;
            error = null;
            return new VariableReference(text[nameStart..nameEnd], candidate, text[argument..close], close + 1);
        }

        return null;
    }

    private static int FindNameEnd(string text, int start)
    {
        var end = start;
        while (
            end < text.Length
            && (text[end] is '_' || char.IsAsciiLetter(text[end]) || (end > start && char.IsAsciiDigit(text[end])))
        )
            end++;
        return end;
    }

    private static int FindClosingBrace(string text, int start)
    {
        var open = 1;
        for (var i = start; i < text.Length; i++)
        {
            open += text[i] switch
            {
                '{' => 1,
                '}' => -1,
                _ => 0,
            };
            if (open == 0)
                return i;
        }

        return -1;
    }

    private static InterpolationError CreateSyntaxError(string text, int start)
    {
        var displayText = text.Substring(start, Math.Min(40, text.Length - start));
        return new InterpolationError(
            false,
            $"{ComposeProblemCollector.Quote(displayText)} is not a valid variable. Use ${{NAME}}, or $$ for a literal dollar sign.",
            "A ${ in the value is not a valid variable. Use ${NAME}, or $$ for a literal dollar sign."
        );
    }
}
