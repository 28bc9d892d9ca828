using Gantry.Model.Services;

namespace Gantry.Compose.Projects;

/// <summary>Orders builds so that each follows those whose images it uses. Pure. Cycles were rejected when the file was read.</summary>
public static class BuildOrder
{
    /// <summary>Lists the named services that have a <c>build</c> section, and their bases.</summary>
    public static List<ServiceSpec> List(IReadOnlyList<ServiceSpec> services, IEnumerable<string> names)
    {
        var (sorted, needed) = (Sort(services), names.ToHashSet());
        foreach (var service in Enumerable.Reverse(sorted).Where(service => needed.Contains(service.Name)))
            needed.UnionWith(ListBases(service));
        return sorted.FindAll(service => needed.Contains(service.Name));
    }

    /// <summary>Lists the services whose images are additional contexts of a service.</summary>
    public static IEnumerable<string> ListBases(ServiceSpec service) =>
        service.Build!.AdditionalContexts.Values.Select(BuildSpec.GetContextService).OfType<string>();

    /// <summary>Lists all services that have a <c>build</c> section.</summary>
    public static List<ServiceSpec> Sort(IReadOnlyList<ServiceSpec> services)
    {
        var left = services.Where(service => service.Build is not null).ToList();
        List<ServiceSpec> sorted = [];
        while (left.Find(service => !left.IntersectBy(ListBases(service), other => other.Name).Any()) is { } next)
        {
            left.Remove(next);
            sorted.Add(next);
        }

        return sorted;
    }
}
