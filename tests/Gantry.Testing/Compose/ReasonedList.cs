using System.Runtime.CompilerServices;

namespace Gantry.Testing.Compose;

/// <summary>
/// A text file beside its test with the allowed exceptions, grouped by reason: a paragraph begins with the reason, in
/// lines that begin with <c>#</c>, and its other lines are one entry each.
/// </summary>
internal static class ReasonedList
{
    /// <summary>Asserts that the found entries match the list, and reports both extra and missing ones.</summary>
    /// <param name="prefix">Only entries with this prefix are compared.</param>
    public static void AssertIs(
        string name,
        IReadOnlyCollection<string> found,
        string prefix = "",
        [CallerFilePath] string here = ""
    )
    {
        var allowed = Read(name, here).Keys.Where(e => e.StartsWith(prefix, StringComparison.Ordinal)).ToList();
        var invalid = found
            .Except(allowed)
            .Select(f => $"not in {name}: {f}")
            .Concat(allowed.Except(found).Select(a => $"no longer so, but in {name}: {a}"))
            .ToList();
        Assert.True(invalid.Count == 0, string.Join('\n', invalid));
    }

    /// <returns>Reasons by entry.</returns>
    public static Dictionary<string, string> Read(string name, [CallerFilePath] string here = "")
    {
        var entries = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var paragraph in File.ReadAllText(Path.Combine(Path.GetDirectoryName(here)!, name)).Split("\n\n"))
        {
            var lines = paragraph.Split('\n', StringSplitOptions.RemoveEmptyEntries);
            var reason = string.Join(' ', lines.Where(l => l.StartsWith('#')).Select(l => l.TrimStart('#', ' ')));
            foreach (var line in lines.Where(l => !l.StartsWith('#')))
            {
                Assert.True(reason.Length > 0, $"{name}: no reason stands above {line}.");
                Assert.True(entries.TryAdd(line, reason), $"{name}: {line} stands there twice.");
            }
        }

        return entries;
    }
}
