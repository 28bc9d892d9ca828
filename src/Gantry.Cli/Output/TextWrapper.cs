namespace Gantry.Cli.Output;

/// <summary>Breaks text into lines. Pure.</summary>
internal static class TextWrapper
{
    /// <summary>Breaks at spaces, and inside a word only if it is longer than a line.</summary>
    /// <param name="width">In characters.</param>
    /// <returns>At least one line.</returns>
    public static List<string> Wrap(string text, int width)
    {
        List<string> lines = [];
        while (text.Length > width)
        {
            var space = text.LastIndexOf(' ', width);
            var end = space > 0 ? space : width;
            lines.Add(text[..end]);
            text = text[end..].TrimStart(' ');
        }

        lines.Add(text);
        return lines;
    }
}
