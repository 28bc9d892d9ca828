namespace Gantry.Manager.Changes;

/// <summary>Checks the number and size of the labels that a request sets on an object. Pure.</summary>
internal static class LabelValidator
{
    private const int MaxLabels = 100;
    private const int MaxLength = 256;

    /// <param name="subject">Begins the message, for example <c>A node</c>.</param>
    /// <returns>Null if the labels are valid, or if there are none.</returns>
    public static string? Validate(string subject, IReadOnlyDictionary<string, string>? labels) =>
        labels is not null
        && (labels.Count > MaxLabels || labels.Any(l => l.Key.Length is 0 or > MaxLength || l.Value.Length > MaxLength))
            ? $"{subject} can have at most {MaxLabels} labels, with names and values of at most {MaxLength} characters and no empty names."
            : null;
}
