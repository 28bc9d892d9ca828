namespace Gantry.Cli.Output;

/// <summary>Formats labels as text.</summary>
internal static class LabelFormatter
{
    public static IEnumerable<string> Of(IReadOnlyDictionary<string, string> labels) =>
        labels.Select(l => $"{l.Key}={l.Value}");

    /// <summary>Returns the labels as <c>--filter label=…</c> compares them: by name, and as <c>name=value</c>.</summary>
    public static IEnumerable<string> Filtered(IReadOnlyDictionary<string, string> labels) =>
        labels.Keys.Concat(Of(labels));
}
