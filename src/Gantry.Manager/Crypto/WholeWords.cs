namespace Gantry.Manager.Crypto;

/// <summary>Finds a value in a text where no letter or digit is directly before or after it. The value must not be empty.</summary>
internal static class WholeWords
{
    public static bool Contains(string text, string value) => Find(text, value, start: 0) >= 0;

    public static string Replace(string text, string value, string replacement)
    {
        for (var at = Find(text, value, start: 0); at >= 0; at = Find(text, value, at + replacement.Length))
            text = string.Concat(text.AsSpan(0, at), replacement, text.AsSpan(at + value.Length));
        return text;
    }

    private static int Find(string text, string value, int start)
    {
        var at = text.IndexOf(value, start, StringComparison.Ordinal);
        while (at >= 0 && (IsWordCharacter(text, at - 1) || IsWordCharacter(text, at + value.Length)))
            at = text.IndexOf(value, at + 1, StringComparison.Ordinal);
        return at;
    }

    private static bool IsWordCharacter(string text, int index) =>
        index >= 0 && index < text.Length && char.IsLetterOrDigit(text[index]);
}
