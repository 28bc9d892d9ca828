using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>Checks the dependencies between services.</summary>
internal static class DependsOnResolver
{
    private const int MaxNamesShown = 8;

    /// <summary>
    /// Returns the service's dependencies on active services; an optional one on an inactive service is dropped.
    /// </summary>
    public static IReadOnlyList<Dependency> Resolve(
        ServiceDeclaration service,
        IReadOnlyDictionary<string, ServiceDeclaration> all,
        IReadOnlyDictionary<string, ServiceDeclaration> active
    )
    {
        var retained = new List<Dependency>();
        foreach (var (dependency, position) in service.DependsOn)
        {
            if (active.TryGetValue(dependency.Service, out var running))
            {
                if (running.Cron is not null)
                    ReportCronDependency(service, dependency.Service, position);
                retained.Add(dependency);
            }
            else if (!all.TryGetValue(dependency.Service, out var other))
            {
                ReportUndefined(service, dependency.Service, position, all.Keys);
            }
            else if (dependency.Required)
            {
                service.Scope.Log.AddError(
                    position,
                    "inactive_dependency",
                    $"{service.Value.Path} depends on {ComposeProblemCollector.Quote(dependency.Service)}, which is not enabled: it belongs to profile {string.Join(", ", other.Profiles)}.",
                    "Enable the profile, or set `required: false`."
                );
            }
        }

        return [.. retained.OrderBy(d => d.Service, StringComparer.Ordinal)];
    }

    public static void CheckForCycles(IEnumerable<ServiceDeclaration> services, ComposeProblemCollector problems)
    {
        var byName = services.ToDictionary(s => s.Name);
        var done = new HashSet<string>(StringComparer.Ordinal);
        foreach (var service in byName.Values.OrderBy(s => s.Name, StringComparer.Ordinal))
        {
            if (FindCycle(service, byName, done, s => s.DependsOn.Select(d => d.Dependency.Service)) is not { } cycle)
                continue;
            problems.AddError(
                byName[cycle[0]].DependsOn.First(d => d.Dependency.Service == cycle[1]).At,
                "dependency_cycle",
                $"Circular dependency between services: {string.Join(" -> ", cycle)}.",
                "Remove one of these services from depends_on."
            );
            return;
        }
    }

    /// <param name="done">Services that are not part of a cycle.</param>
    /// <returns>The names in the cycle, with the first repeated at the end; null if there is none.</returns>
    public static List<string>? FindCycle(
        ServiceDeclaration start,
        Dictionary<string, ServiceDeclaration> byName,
        HashSet<string> done,
        Func<ServiceDeclaration, IEnumerable<string>> leadsTo
    )
    {
        // Depth-first search with an explicit stack: a chain of ten thousand services must not overflow the call stack.
        var path = new List<string>();
        var onPath = new HashSet<string>(StringComparer.Ordinal);
        var next = new Stack<(string Name, int Depth)>([(start.Name, 0)]);
        while (next.TryPop(out var step))
        {
            foreach (var left in path.Skip(step.Depth))
            {
                onPath.Remove(left);
                done.Add(left);
            }

            path.RemoveRange(step.Depth, path.Count - step.Depth);
            if (onPath.Contains(step.Name))
                return [.. path.SkipWhile(n => n != step.Name), step.Name];
            if (done.Contains(step.Name))
                continue;

            path.Add(step.Name);
            onPath.Add(step.Name);
            foreach (var name in leadsTo(byName[step.Name]).Where(byName.ContainsKey))
                next.Push((name, path.Count));
        }

        done.UnionWith(path);
        return null;
    }

    private static void ReportCronDependency(ServiceDeclaration service, string name, SourcePosition position) =>
        service.Scope.Log.AddError(
            position,
            "conflict",
            $"{service.Value.Path} depends on {ComposeProblemCollector.Quote(name)}, which runs on a schedule, not when the stack is deployed.",
            "Remove the dependency, or add a copy of the job without a schedule and depend on that one."
        );

    private static void ReportUndefined(
        ServiceDeclaration service,
        string name,
        Reading.SourcePosition position,
        IEnumerable<string> known
    )
    {
        var names = known.Order(StringComparer.Ordinal).ToList();
        var suggestion = SpellingAdvisor.FindNearest(name, names);
        service.Scope.Log.AddError(
            position,
            "undefined_dependency",
            $"{service.Value.Path} depends on {ComposeProblemCollector.Quote(name)}, which is not a service of this stack.",
            suggestion is null
                ? $"Services: {string.Join(", ", names.Take(MaxNamesShown))}."
                : $"Did you mean `{suggestion}`?"
        );
    }
}
