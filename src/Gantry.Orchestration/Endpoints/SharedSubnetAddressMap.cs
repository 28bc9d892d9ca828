using System.Net;
using Gantry.Model.Ids;
using Gantry.Model.Networks;
using Gantry.Model.Services;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Orchestration.Endpoints;

/// <summary>
/// Maps addresses to nodes for networks with a cluster-wide subnet. Each node gets its address blocks and any addresses
/// that its containers have outside them, such as static addresses. Computed from one snapshot. Pure.
/// </summary>
internal sealed class SharedSubnetAddressMap
{
    public static readonly SharedSubnetAddressMap None = new([], []);

    private readonly Dictionary<string, Network> _networks;
    private readonly Dictionary<(NodeId Node, bool IsIpv6), IReadOnlyList<string>> _nodes;

    private SharedSubnetAddressMap(
        Dictionary<string, Network> networks,
        Dictionary<(NodeId Node, bool IsIpv6), IReadOnlyList<string>> nodes
    )
    {
        _networks = networks;
        _nodes = nodes;
    }

    public SharedSubnetAddressMap Update(SnapshotChanges changes)
    {
        var state = changes.After;
        var hasChangedNetwork = changes.Networks.Any(name =>
            _networks.ContainsKey(name) || IsShared(state.FindNetwork(name))
        );
        var services = changes.Services.Select(state.Find).Concat(changes.Services.Select(changes.Before.Find));
        if (!hasChangedNetwork && !services.Any(service => IsMember(service, _networks)))
            return this;

        var networks = state.Networks.Where(IsShared).ToDictionary(network => network.Name);
        var held = ListHeldAddresses(state, networks);
        var ipv4 = networks
            .Values.Where(n => n.Spec.HasOneSubnet)
            .SelectMany(n => Divide(n.Blocks, [.. held[(n.Name, false)]]));
        var ipv6 = networks.Values.SelectMany(n => Divide(n.Ipv6Blocks, [.. held[(n.Name, true)]]));
        Dictionary<(NodeId Node, bool IsIpv6), IReadOnlyList<string>> nodes = [];
        foreach (var parts in ipv4.Concat(ipv6).GroupBy(part => (part.Node, part.Range.BaseAddress.IsIpv6())))
        {
            var ranges = parts.Select(part => $"{part.Range}").Order(StringComparer.Ordinal).ToList();
            nodes[parts.Key] = ranges.ReuseIfEqual(_nodes.GetValueOrDefault(parts.Key));
        }

        return new SharedSubnetAddressMap(networks, nodes);
    }

    /// <returns>
    /// The ranges in CIDR notation; no two nodes have the same addresses. The same object as before if unchanged.
    /// </returns>
    public IReadOnlyList<string> GetRanges(NodeId node) => _nodes.GetValueOrDefault((node, false)) ?? [];

    /// <inheritdoc cref="GetRanges"/>
    public IReadOnlyList<string> GetIpv6Ranges(NodeId node) => _nodes.GetValueOrDefault((node, true)) ?? [];

    private static bool IsShared(Network? network) =>
        network is { Spec.HasOneSubnet: true } or { Ipv6Blocks.Count: > 0 };

    private static bool IsMember(Service? service, Dictionary<string, Network> networks) =>
        service is not null && service.Container.Networks.Any(attachment => networks.ContainsKey(attachment.Network));

    private static ILookup<(string Network, bool IsIpv6), (NodeId Node, IPAddress Address)> ListHeldAddresses(
        Snapshot state,
        Dictionary<string, Network> networks
    ) =>
        state
            .Services.Where(service => IsMember(service, networks))
            .SelectMany(service => state.GetTasks(service.Id))
            .Where(task => task.HoldsResources)
            .SelectMany(
                task => task.Observed.Addresses,
                (task, address) => (Node: task.NodeId ?? default, Address: address)
            )
            .ToLookup(
                held => (held.Address.Network, NetworkSubnetCalculator.IsIpv6(held.Address.Address)),
                held => (held.Node, IPAddress.Parse(held.Address.Address))
            );

    private static IEnumerable<(NodeId Node, IPNetwork Range)> Divide(
        IReadOnlyDictionary<NodeId, IReadOnlyList<string>> given,
        HashSet<(NodeId Node, IPAddress Address)> held
    )
    {
        var blocks = given
            .SelectMany(entry => entry.Value.Select(b => (Node: entry.Key, Range: IPNetwork.Parse(b))))
            .ToList();
        var outside = held.Where(h => !blocks.Exists(b => b.Node == h.Node && b.Range.Contains(h.Address)))
            .ToLookup(h => h.Address, h => h.Node);

        // An address that exists on several nodes, such as the fixed address of a global service, is not routed between
        // nodes.
        var unique = outside.Where(a =>
            a.Count() == 1 && !blocks.Exists(b => b.Range.Contains(a.Key) && held.Contains((b.Node, a.Key)))
        );
        return blocks
            .SelectMany(b => b.Range.Without(outside.Select(a => a.Key)).Select(rest => (b.Node, rest)))
            .Concat(unique.Select(a => (a.Single(), NetworkSubnetCalculator.CreateRange(a.Key, hostBits: 0))));
    }
}
