using Gantry.Model.Api;
using Gantry.Model.Stacks;

namespace Gantry.Orchestration.Planning;

/// <summary>Compares two revisions of a stack, field by field. Pure.</summary>
internal static class StackRevisionDiffBuilder
{
    public static StackRevisionDifference Diff(StackRevision from, StackRevision to) =>
        new(
            from.Stack,
            from.Number,
            to.Number,
            [
                .. DiffResources("service", from.Services, to.Services, s => s.Name, SpecDiffBuilder.Diff),
                .. DiffResources("network", from.Networks, to.Networks, n => n.Name, SpecDiffBuilder.Diff),
                .. DiffResources("volume", from.Volumes, to.Volumes, v => v.Name, SpecDiffBuilder.Diff),
            ]
        );

    private static IEnumerable<string> DiffResources<T>(
        string noun,
        IReadOnlyList<T> from,
        IReadOnlyList<T> to,
        Func<T, string> getName,
        Func<T, T, IEnumerable<string>> compare
    )
        where T : class
    {
        var (old, next) = (from.ToDictionary(getName), to.ToDictionary(getName));
        foreach (var name in old.Keys.Union(next.Keys).Order(StringComparer.Ordinal))
        {
            string[] changes =
                !next.TryGetValue(name, out var updated) ? ["removed"]
                : !old.TryGetValue(name, out var previous) ? ["added"]
                : [.. compare(previous, updated)];
            foreach (var change in changes)
                yield return $"{noun} {name}: {change}";
        }
    }
}
