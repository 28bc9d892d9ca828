using Gantry.Model.Networks;
using Gantry.Model.Services;
using Gantry.Store;

namespace Gantry.Orchestration.Endpoints;

/// <summary>A service on a network, with its further names there.</summary>
internal sealed record ServiceOnNetwork(
    string Network,
    Service Service,
    IReadOnlyList<string> Names,
    IReadOnlyList<ContainerPort> Ports
)
{
    /// <summary>Returns the services of a stack, once for each of their networks.</summary>
    public static IEnumerable<ServiceOnNetwork> List(Snapshot state, string stack)
    {
        var services = state.GetServices(stack).Where(service => !service.IsWithdrawn()).ToList();
        var linking = services.FindAll(service => service.FileSpec.Links.Count > 0);
        foreach (var service in services)
        {
            var ports = GetPorts(service);
            foreach (var attachment in service.Container.Networks.DistinctBy(attachment => attachment.Network))
                yield return new ServiceOnNetwork(
                    attachment.Network,
                    service,
                    GetNames(service, attachment, linking),
                    ports
                );
        }
    }

    private static IReadOnlyList<string> GetNames(Service service, NetworkAttachment attachment, List<Service> linking)
    {
        var names = GetLinkAliases(service, attachment.Network, linking);
        if (service.FileSpec.ContainerName is { } name && name != service.Name)
            names = names.Append(name);
        var additional = names.Except(attachment.Aliases).Order(StringComparer.Ordinal).ToList();
        return additional.Count == 0 ? attachment.Aliases : [.. attachment.Aliases, .. additional];
    }

    private static IEnumerable<string> GetLinkAliases(Service target, string network, List<Service> linking) =>
        linking
            .Where(service => service.Container.Networks.Any(attachment => attachment.Network == network))
            .SelectMany(service => service.FileSpec.Links)
            .Where(link => link.Service == target.Name && link.Alias != link.Service)
            .Select(link => link.Alias);

    // A port may be published several times, and be in `expose` too: if it has a name anywhere, that is its name.
    private static List<ContainerPort> GetPorts(Service service)
    {
        var published = service
            .Spec.GetAllPorts()
            .Select(port => new ContainerPort(port.Target, port.Protocol, port.Name));
        var exposed = service.Container.Expose.Select(ContainerPort.ParseExposed).OfType<ContainerPort>();
        return
        [
            .. published
                .Union(exposed)
                .GroupBy(port => (port.Port, port.Protocol))
                .OrderBy(same => same.Key)
                .SelectMany(same => same.Where(port => port.Name is not null).DefaultIfEmpty(same.First())),
        ];
    }
}
