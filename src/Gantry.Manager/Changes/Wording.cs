namespace Gantry.Manager.Changes;

/// <summary>Puts counts and lists of names into sentences.</summary>
internal static class Wording
{
    private const int MaxNames = 12;

    /// <param name="noun">Its plural must end with an added s.</param>
    public static string Count(int count, string noun) => count == 1 ? $"1 {noun}" : $"{count} {noun}s";

    public static string Choose(int count, string singular, string plural) => count == 1 ? singular : plural;

    public static string List(IReadOnlyCollection<string> names) =>
        names.Count <= MaxNames
            ? string.Join(", ", names)
            : $"{string.Join(", ", names.Take(MaxNames))} and {names.Count - MaxNames} more";

    /// <summary>Returns a sentence whose subject is the names; null if there are none.</summary>
    public static string? Describe(IReadOnlyCollection<string> names, string singular, string plural) =>
        names.Count == 0 ? null : $"{List(names)} {Choose(names.Count, singular, plural)}.";

    /// <summary>Returns a sentence that ends with the names; null if there are none.</summary>
    public static string? Enumerate(string introduction, IReadOnlyCollection<string> names) =>
        names.Count == 0 ? null : $"{introduction}: {List(names)}.";
}
