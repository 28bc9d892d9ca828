namespace Gantry.Manager.Changes;

/// <summary>Puts counts and lists of names into sentences.</summary>
internal static class Wording
{
    private const int MaxNames = 12;

    /// <param name="noun">Its plural must end with an added s.</param>
    public static string Count(int count, string noun) => count == 1 ? $"1 {noun}" : $"{count} {noun}s";

    public static string Choose(int count, string singular, string plural) => count == 1 ? singular : plural;

    /// <summary>Returns the first names, and counts the others.</summary>
    public static string List(IEnumerable<string> names)
    {
        var all = names.Distinct().ToList();
        var first = string.Join(", ", all.Take(MaxNames));
        return all.Count > MaxNames ? $"{first} and {all.Count - MaxNames} more" : first;
    }

    /// <summary>Returns a sentence whose subject is the names; null if there are none.</summary>
    public static string? Describe(IReadOnlyCollection<string> names, string singular, string plural) =>
        names.Count == 0 ? null : $"{List(names)} {Choose(names.Count, singular, plural)}.";

    /// <summary>Returns a sentence that ends with the names; null if there are none.</summary>
    public static string? Enumerate(string introduction, IReadOnlyCollection<string> names) =>
        names.Count == 0 ? null : $"{introduction}: {List(names)}.";
}
