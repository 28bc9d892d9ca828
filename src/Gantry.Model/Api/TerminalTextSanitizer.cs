using System.Text;

namespace Gantry.Model.Api;

/// <summary>
/// Removes escape sequences and control characters from the text of containers and servers, so that it cannot control
/// the terminal.
/// </summary>
public static class TerminalTextSanitizer
{
    private const char Escape = '\e';
    private const char StringTerminator = '\u009c';

    /// <summary>Keeps tabs; line ends within the text become spaces.</summary>
    public static string Sanitize(string text)
    {
        if (!text.AsSpan().ContainsAnyInRange('\0', '\x1f') && !text.AsSpan().ContainsAnyInRange('\x7f', '\x9f'))
            return text;

        var plain = new StringBuilder(text.Length);
        for (var i = 0; i < text.Length; i++)
        {
            var c = text[i];
            if (c is Escape or '\u009b' or '\u009d')
                i = FindSequenceEnd(text, i);
            else if (c is '\n' && i < text.Length - 1)
                plain.Append(' ');
            else if (c is '\t' || !char.IsControl(c))
                plain.Append(c);
        }

        return plain.ToString();
    }

    /// <summary>
    /// Returns the index of the last character of the sequence that starts at <paramref name="start"/>.
    /// </summary>
    private static int FindSequenceEnd(string text, int start)
    {
        var kind = text[start];
        var i = start;
        if (kind == Escape)
        {
            if (++i >= text.Length)
                return start;
            kind = text[i] switch
            {
                '[' => '\u009b',
                ']' or 'P' or '^' or '_' or 'X' => '\u009d',
                _ => Escape,
            };
        }

        return kind switch
        {
            '\u009b' => FindControlEnd(text, i + 1),
            '\u009d' => FindStringEnd(text, i + 1),
            _ => FindSimpleEnd(text, i),
        };
    }

    // ESC, any intermediate bytes, one final byte.
    private static int FindSimpleEnd(string text, int i)
    {
        while (i < text.Length - 1 && text[i] is >= ' ' and <= '/')
            i++;
        return i;
    }

    private static int FindControlEnd(string text, int i)
    {
        while (i < text.Length && text[i] is >= ' ' and <= '?')
            i++;
        return Math.Min(i, text.Length - 1);
    }

    private static int FindStringEnd(string text, int i)
    {
        for (; i < text.Length; i++)
        {
            if (text[i] is '\a' or StringTerminator)
                return i;
            if (text[i] == Escape)
                return Math.Min(i + 1, text.Length - 1);
        }

        return text.Length - 1;
    }
}
