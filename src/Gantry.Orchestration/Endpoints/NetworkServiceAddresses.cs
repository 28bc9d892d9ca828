using System.Collections.Immutable;
using Gantry.Model.Ids;
using Gantry.Orchestration.Queries;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Orchestration.Endpoints;

/// <summary>
/// The healthy addresses of each service on each network, for one snapshot. Pure. Whatever is unchanged since the
/// previous snapshot is the same object, so that updates for a thousand nodes only compare references.
/// </summary>
internal sealed record NetworkServiceAddresses
{
    public static readonly NetworkServiceAddresses None = new();

    /// <summary>The networks whose endpoints differ from those of the previous snapshot.</summary>
    public IReadOnlySet<string> ChangedNetworks { get; private init; } = new HashSet<string>();

    private ImmutableDictionary<ServiceId, ServiceTaskAddresses> Addresses { get; init; } = [];

    private ImmutableDictionary<string, List<ServiceOnNetwork>> Members { get; init; } = [];

    private ImmutableDictionary<string, IReadOnlyList<ServiceNetworkEndpoints>> Endpoints { get; init; } = [];

    /// <summary>The services on a network, given by its full name.</summary>
    public IReadOnlyList<ServiceNetworkEndpoints> GetEndpoints(string network) =>
        Endpoints.GetValueOrDefault(network) ?? [];

    public NetworkServiceAddresses Update(SnapshotChanges changes, IReadOnlyDictionary<NodeId, PublishedNode> nodes)
    {
        var networks = ListAffectedNetworks(changes);
        var next = this with
        {
            Addresses = UpdateAddresses(changes, nodes),
            Members = UpdateMembers(changes, networks),
        };
        var endpoints = Endpoints.ToBuilder();
        HashSet<string> changed = [];
        foreach (var network in networks)
        {
            var known = GetEndpoints(network);
            var current = next.BuildEndpoints(network, known);
            if (ReferenceEquals(current, known))
                continue;

            changed.Add(network);
            if (current.Count == 0)
                endpoints.Remove(network);
            else
                endpoints[network] = current;
        }

        return next with
        {
            Endpoints = endpoints.ToImmutable(),
            ChangedNetworks = changed,
        };
    }

    private static HashSet<string> ListAffectedNetworks(SnapshotChanges changes) =>
        [
            .. changes
                .Services.Select(changes.Before.Find)
                .Concat(changes.Services.Select(changes.After.Find))
                .SelectMany(service => service?.Container.Networks ?? [])
                .Select(attachment => attachment.Network),
        ];

    private ImmutableDictionary<ServiceId, ServiceTaskAddresses> UpdateAddresses(
        SnapshotChanges changes,
        IReadOnlyDictionary<NodeId, PublishedNode> nodes
    )
    {
        var addresses = Addresses.ToBuilder();
        foreach (var id in changes.Services)
        {
            if (changes.After.Find(id) is { } service && !service.IsWithdrawn())
                addresses[id] = ServiceTaskAddresses.Build(
                    changes.After,
                    service,
                    nodes,
                    Addresses.GetValueOrDefault(id)
                );
            else
                addresses.Remove(id);
        }

        return addresses.ToImmutable();
    }

    private ImmutableDictionary<string, List<ServiceOnNetwork>> UpdateMembers(
        SnapshotChanges changes,
        HashSet<string> networks
    )
    {
        if (changes.Stacks.Count == 0)
            return Members;

        var renewed = changes
            .Stacks.SelectMany(stack => ServiceOnNetwork.List(changes.After, stack))
            .ToLookup(member => member.Network);
        var members = Members.ToBuilder();
        foreach (var network in networks)
        {
            var current = (Members.GetValueOrDefault(network) ?? [])
                .Where(member => !changes.Stacks.Contains(member.Service.Stack))
                .Concat(renewed[network])
                .OrderBy(member => member.Service.FullName, StringComparer.Ordinal)
                .ToList();
            if (current.Count == 0)
                members.Remove(network);
            else
                members[network] = current;
        }

        return members.ToImmutable();
    }

    private IReadOnlyList<ServiceNetworkEndpoints> BuildEndpoints(
        string network,
        IReadOnlyList<ServiceNetworkEndpoints> known
    )
    {
        var byName = known.ToDictionary(service => (service.Stack, service.Service));
        List<ServiceNetworkEndpoints> endpoints = [];
        foreach (var (_, service, names, ports) in Members.GetValueOrDefault(network) ?? [])
        {
            var before = byName.GetValueOrDefault((service.Stack, service.Name));
            var addresses = Addresses[service.Id];
            var current = new ServiceNetworkEndpoints(
                service.Stack,
                service.Name,
                names.ReuseIfEqual(before?.Aliases),
                addresses.GetAddresses(network)
            )
            {
                Ipv6Replicas = addresses.GetIpv6Addresses(network),
                Hostnames = addresses.GetHostnames(network),
                Fallbacks = addresses.GetFallbacks(network),
                IsForming = addresses.IsForming,
                VirtualAddress = service.VirtualAddresses.GetValueOrDefault(network),
                Ports = ports.ReuseIfEqual(before?.Ports),
            };
            endpoints.Add(current == before ? before : current);
        }

        return endpoints.ReuseIfEqual(known);
    }
}
