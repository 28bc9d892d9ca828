using Gantry.Compose.Reading;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>
/// Checks builds that start from another service's image: that service must have a <c>build</c> too, and is built
/// first. source: compose-go loader/validate.go, checkConsistency
/// </summary>
internal static class BuildDependencyCheck
{
    public static void Check(IReadOnlyDictionary<string, ServiceDeclaration> active, ComposeProblemCollector problems)
    {
        foreach (var service in active.Values)
        {
            foreach (var (name, context) in service.Build?.AdditionalContexts ?? new Dictionary<string, string>())
            {
                if (
                    BuildSpec.GetContextService(context) is not { } other
                    || active.GetValueOrDefault(other)?.Build is not null
                )
                    continue;
                problems.AddError(
                    service.Value.Position,
                    "undefined_build",
                    $"{service.Value.Path}.build.additional_contexts.{name} refers to the image of {ComposeProblemCollector.Quote(other)}, {(active.ContainsKey(other) ? "which has no `build`" : "which is not an active service of this stack")}.",
                    active.GetValueOrDefault(other)?.Container.Image is { Length: > 0 } image
                        ? $"Use the image itself: `docker-image://{image}`."
                        : "Use a service that has a `build`, or enable its profile."
                );
            }
        }

        if (FindCycle(active) is [var first, ..] cycle)
            problems.AddError(
                active[first].Value.Position,
                "build_cycle",
                $"Circular dependency between the images of services: {string.Join(" -> ", cycle)}.",
                "Remove one of these services from additional_contexts."
            );
    }

    private static List<string>? FindCycle(IReadOnlyDictionary<string, ServiceDeclaration> active)
    {
        var built = new HashSet<string>(StringComparer.Ordinal);
        var left = active.Values.Where(s => s.Build is not null).OrderBy(s => s.Name, StringComparer.Ordinal).ToList();
        while (left.RemoveAll(s => GetDependencies(s).All(n => built.Contains(n)) && built.Add(s.Name)) > 0) { }

        if (left.Count == 0)
            return null;

        // Each remaining service depends on another remaining service, so following the dependencies finds a cycle.
        var waiting = left.ToDictionary(s => s.Name, s => GetDependencies(s).First(n => !built.Contains(n)));
        var path = new List<string>();
        for (var name = left[0].Name; ; name = waiting[name])
        {
            path.Add(name);
            if (path.IndexOf(name) < path.Count - 1)
                return [.. path.SkipWhile(n => n != name)];
        }

        IEnumerable<string> GetDependencies(ServiceDeclaration service) =>
            service
                .Build!.AdditionalContexts.Values.Select(BuildSpec.GetContextService)
                .OfType<string>()
                .Where(n => active.GetValueOrDefault(n)?.Build is not null);
    }
}
