namespace Gantry.Cli.Output;

/// <summary>A small chart in a table cell: <c>▁▂▅█▃</c>.</summary>
internal static class Sparkline
{
    private const string Bars = "▁▂▃▄▅▆▇█";

    /// <param name="values">One bar for each; a space for null.</param>
    /// <param name="min">The smallest value that may fill the height, so that noise stays flat.</param>
    public static string Render(IReadOnlyList<double?> values, double min)
    {
        var highest = Math.Max(min, values.Max() ?? 0);
        return string.Concat(
            values.Select(v => v is { } value ? Bars[(int)Math.Round(value / highest * (Bars.Length - 1))] : ' ')
        );
    }
}
