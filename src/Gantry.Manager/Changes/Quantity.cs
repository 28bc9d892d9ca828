namespace Gantry.Manager.Changes;

/// <summary>Counts and lists in sentences.</summary>
internal static class Quantity
{
    private const int MaxNames = 5;

    /// <summary>Returns <c>1 stack</c> or <c>3 stacks</c>.</summary>
    public static string Format(int count, string noun) => $"{count} {noun}{(count == 1 ? "" : "s")}";

    /// <summary>Returns the first few names, and counts the others.</summary>
    public static string FormatNames(IEnumerable<string> names)
    {
        var all = names.Distinct().ToList();
        var first = string.Join(", ", all.Take(MaxNames));
        return all.Count > MaxNames ? $"{first} and {all.Count - MaxNames} more" : first;
    }
}
