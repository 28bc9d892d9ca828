using Gantry.Model.Api;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Orchestration.Planning;

/// <summary>Compares two revisions of a stack, field by field. Pure.</summary>
internal static class StackRevisionDiffBuilder
{
    public static StackRevisionDifference Between(StackRevision from, StackRevision to) => new(from.Stack, from.Number, to.Number,
    [
        .. Of("service", from.Services, to.Services, s => s.Name, SpecDiffBuilder.Between),
        .. Of("network", from.Networks, to.Networks, n => n.Name, SpecDiffBuilder.Between),
        .. Of("volume", from.Volumes, to.Volumes, v => v.Name, SpecDiffBuilder.Between),
    ]);

    private static IEnumerable<string> Of<T>(string noun, IReadOnlyList<T> from, IReadOnlyList<T> to, Func<T, string> nameOf, Func<T, T, IEnumerable<string>> compare)
        where T : class
    {
        var (old, next) = (from.ToDictionary(nameOf), to.ToDictionary(nameOf));
        foreach (var name in old.Keys.Union(next.Keys).Order(StringComparer.Ordinal))
        {
            string[] changes = !next.TryGetValue(name, out var becomes) ? ["removed"] : !old.TryGetValue(name, out var was) ? ["added"] : [.. compare(was, becomes)];
            foreach (var change in changes)
                yield return $"{noun} {name}: {change}";
        }
    }
}
