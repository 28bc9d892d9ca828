namespace Gantry.Compose.Values;

/// <summary>Suggests the known word that is closest to a misspelled one.</summary>
internal static class SpellingAdvisor
{
    // A longer word is not a misspelled key, and the cost of the distance is the product of the lengths.
    private const int MaxWordLength = 40;

    /// <returns>Null if no word is similar.</returns>
    public static string? FindNearest(string word, IEnumerable<string> known)
    {
        if (word.Length is 0 or > MaxWordLength)
            return null;

        // camelCase and kebab-case, as in other systems: stopGracePeriod, read-only.
        var folded = Fold(word);
        var max = Math.Max(1, folded.Length / 3);
        return known
            .Select(k => (Key: k, Distance: GetEditDistance(folded, Fold(k))))
            .Where(k => k.Distance <= max)
            .OrderBy(k => k.Distance)
            .ThenBy(k => k.Key, StringComparer.Ordinal)
            .Select(k => k.Key)
            .FirstOrDefault();
    }

    private static string Fold(string word) =>
        word.ToLowerInvariant().Replace("_", "", StringComparison.Ordinal).Replace("-", "", StringComparison.Ordinal);

    // Optimal string alignment: two swapped letters count as one mistake.
    private static int GetEditDistance(string a, string b)
    {
        var rows = new int[a.Length + 1, b.Length + 1];
        for (var i = 0; i <= a.Length; i++)
            rows[i, 0] = i;
        for (var j = 0; j <= b.Length; j++)
            rows[0, j] = j;
        for (var i = 1; i <= a.Length; i++)
        {
            for (var j = 1; j <= b.Length; j++)
            {
                var cost = a[i - 1] == b[j - 1] ? 0 : 1;
                rows[i, j] = Math.Min(Math.Min(rows[i - 1, j] + 1, rows[i, j - 1] + 1), rows[i - 1, j - 1] + cost);
                if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1])
                    rows[i, j] = Math.Min(rows[i, j], rows[i - 2, j - 2] + 1);
            }
        }

        return rows[a.Length, b.Length];
    }
}
