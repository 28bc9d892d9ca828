using Gantry.Manager.State;
using Gantry.Model.Networks;
using Gantry.Model.Services;

namespace Gantry.Manager.Orchestration.Endpoints;

/// <summary>A service on a network, with its further names there.</summary>
internal sealed record ServiceOnNetwork(
    Service Service,
    IReadOnlyList<string> Names,
    IReadOnlyList<ContainerPort> Ports
)
{
    /// <summary>The members of each network, ordered by full name.</summary>
    public static IReadOnlyDictionary<string, IReadOnlyList<ServiceOnNetwork>> GroupByNetwork(Snapshot state)
    {
        var services = state.Services.Where(s => !s.IsRemoved).OrderBy(s => s.FullName).ToList();
        var linked = GetLinkAliases(services);
        return services
            .SelectMany(s => s.Container.Networks.DistinctBy(n => n.Network).Select(n => (Attachment: n, Service: s)))
            .GroupBy(entry => entry.Attachment.Network, StringComparer.Ordinal)
            .ToDictionary(
                group => group.Key,
                group =>
                    (IReadOnlyList<ServiceOnNetwork>)
                        [
                            .. group.Select(entry => new ServiceOnNetwork(
                                entry.Service,
                                GetNames(entry.Service, entry.Attachment, linked),
                                GetPorts(entry.Service)
                            )),
                        ],
                StringComparer.Ordinal
            );
    }

    // The aliases that services on a network use for others of their stack.
    private static ILookup<(string Network, string Stack, string Service), string> GetLinkAliases(
        List<Service> services
    ) =>
        (
            from service in services
            from link in service.FileSpec.Links
            where link.Alias != link.Service
            from attachment in service.Container.Networks
            select ((attachment.Network, service.Stack, link.Service), link.Alias)
        ).ToLookup(l => l.Item1, l => l.Alias);

    private static IReadOnlyList<string> GetNames(
        Service service,
        NetworkAttachment attachment,
        ILookup<(string Network, string Stack, string Service), string> linked
    )
    {
        string[] own = service.FileSpec.ContainerName is { } name && name != service.Name ? [name] : [];
        var additional = own.Concat(linked[(attachment.Network, service.Stack, service.Name)])
            .Except(attachment.Aliases)
            .Order(StringComparer.Ordinal)
            .ToList();
        return additional.Count == 0 ? attachment.Aliases : [.. attachment.Aliases, .. additional];
    }

    // A port may be published several times, and be in `expose` too: if it has a name anywhere, that is its name.
    private static IReadOnlyList<ContainerPort> GetPorts(Service service) =>
        [
            .. from port in service
                .Spec.GetAllPorts()
                .Select(p => new ContainerPort(p.Target, p.Protocol, p.Name))
                .Concat(service.Container.Expose.Select(ContainerPort.ParseExposed).OfType<ContainerPort>())
                .Distinct()
            group port by (port.Port, port.Protocol) into same
            orderby same.Key
            from port in same.Where(p => p.Name is not null).DefaultIfEmpty(same.First())
            select port,
        ];
}
