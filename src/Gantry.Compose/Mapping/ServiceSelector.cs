using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Services;
using Gantry.Model.Stacks;

namespace Gantry.Compose.Mapping;

/// <summary>Decides which services of a file a deploy covers, by their profiles and by the bundle's selection.</summary>
internal sealed class ServiceSelector(IReadOnlyDictionary<string, ServiceDeclaration> all, Bundle bundle)
{
    /// <summary>
    /// Returns the services that shape each other's specs. It includes those that are not selected, so that a service
    /// gets the same spec as in a deploy of the whole file.
    /// </summary>
    public Dictionary<string, ServiceDeclaration> FindActive()
    {
        var needed = Follow(GetDependencies);
        return all.Values.Where(s => s.IsActive(bundle.Profiles) || needed.Contains(s.Name)).ToDictionary(s => s.Name);
    }

    /// <summary>Returns the selected services with their <c>pre_deploy</c> jobs, and reports unknown names.</summary>
    public List<ServiceSpec> Select(List<ServiceSpec> active, YamlValue root)
    {
        if (bundle.Selection is not { } selection)
            return active;

        foreach (var name in selection.Names.Except(all.Keys))
            root.ReportError(
                ServiceSelection.UnknownNameCode,
                $"The files have no service {ComposeProblemCollector.Quote($"{name}")}.",
                "List the services with: gantry stack config --services --profile '*'"
            );
        var selected = Follow(selection.NoDependencies ? GetBaseImages : GetDependencies);
        selected.ExceptWith(selection.Except ?? []);
        return active.FindAll(spec =>
            selected.Contains(all.ContainsKey(spec.Name) ? spec.Name : PreDeployJob.FindServiceName(spec)!)
        );
    }

    private static IEnumerable<string> GetBaseImages(ServiceDeclaration service) =>
        service.Build?.AdditionalContexts.Values.Select(BuildSpec.GetContextService).OfType<string>() ?? [];

    private IEnumerable<string> GetDependencies(ServiceDeclaration service) =>
        service
            .DependsOn.Select(entry => entry.Dependency)
            .Where(dependency =>
                dependency.Required || all.GetValueOrDefault(dependency.Service)?.IsActive(bundle.Profiles) is true
            )
            .Select(dependency => dependency.Service)
            .Concat(
                service.Affinities.Where(a => a is { IsApart: false, MustHold: true }).Select(a => a.Affinity.Service)
            )
            .Concat(GetBaseImages(service));

    private HashSet<string> Follow(Func<ServiceDeclaration, IEnumerable<string>> getNext)
    {
        var found = new HashSet<string>(StringComparer.Ordinal);
        var open = new Queue<string>(all.Keys.Intersect(bundle.Selection?.Names ?? []));
        while (open.TryDequeue(out var name))
        {
            if (!all.TryGetValue(name, out var service) || !found.Add(name))
                continue;
            foreach (var next in getNext(service))
                open.Enqueue(next);
        }

        return found;
    }
}
