namespace Gantry.Compose.Reading;

/// <summary>
/// Matches places in a compose file, with <c>*</c> for names that the author chooses: <c>services.*.ports</c>. The
/// rules for merging and long forms are tables with these patterns as keys.
/// </summary>
internal static class ComposeKeyPathPattern
{
    public const string Root = "";

    private static readonly HashSet<string> MapsByName =
    [
        "services",
        "networks",
        "volumes",
        "secrets",
        "configs",
        "models",
        "services.*.depends_on",
        "services.*.networks",
        "services.*.ulimits",
        "services.*.build.ulimits",
        "services.*.models",
    ];

    public static string GetChild(string pattern, string key)
    {
        if (pattern.Length == 0)
            return key;
        return MapsByName.Contains(pattern) ? pattern + ".*" : $"{pattern}.{key}";
    }

    /// <summary>Returns all parents of these places, so that a tree walk can skip everything else.</summary>
    public static HashSet<string> GetAncestors(IEnumerable<string> patterns)
    {
        var above = new HashSet<string>(StringComparer.Ordinal) { Root };
        foreach (var pattern in patterns)
        {
            for (var dot = pattern.LastIndexOf('.'); dot > 0; dot = pattern.LastIndexOf('.', dot - 1))
                above.Add(pattern[..dot]);
        }

        return above;
    }
}
