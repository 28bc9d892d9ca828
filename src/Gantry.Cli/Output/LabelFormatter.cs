namespace Gantry.Cli.Output;

/// <summary>Formats labels as text.</summary>
internal static class LabelFormatter
{
    public static IEnumerable<string> Format(IReadOnlyDictionary<string, string> labels) =>
        labels.Select(l => $"{l.Key}={l.Value}");

    /// <summary>
    /// Returns the labels as <c>--filter label=…</c> compares them: by name, and as <c>name=value</c>.
    /// </summary>
    public static IEnumerable<string> GetFilterValues(IReadOnlyDictionary<string, string> labels) =>
        labels.Keys.Concat(Format(labels));
}
