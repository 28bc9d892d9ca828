using System.Net;
using Gantry.Manager.State;
using Gantry.Model.Ids;
using Gantry.Model.Networks;

namespace Gantry.Manager.Orchestration.Endpoints;

/// <summary>
/// Maps addresses to nodes for networks with a cluster-wide subnet. Each node gets its address blocks and any addresses
/// that its containers have outside them, such as static addresses. Computed from one snapshot. Pure.
/// </summary>
internal sealed class SharedSubnetAddressMap
{
    private static readonly IReadOnlyList<string> None = [];

    private readonly object _networks;
    private readonly object _services;
    private readonly List<object?> _tasks;
    private readonly Dictionary<(NodeId Node, bool IsIpv6), IReadOnlyList<string>> _nodes;

    private SharedSubnetAddressMap(Snapshot state, SharedSubnetAddressMap? before)
    {
        (_networks, _services) = (state.Tables.Networks, state.Tables.Services);
        var networks = state
            .Networks.Where(n => n.Spec.HasOneSubnet || n.Ipv6Blocks.Count > 0)
            .ToDictionary(n => n.Name, StringComparer.Ordinal);
        List<ServiceId> members =
            networks.Count == 0
                ? []
                :
                [
                    .. state
                        .Services.Where(s => s.Container.Networks.Any(n => networks.ContainsKey(n.Network)))
                        .Select(s => s.Id),
                ];
        _tasks = [.. members.Select(state.GetTasksChangeToken)];
        if (
            before is not null
            && ReferenceEquals(before._networks, _networks)
            && ReferenceEquals(before._services, _services)
            && before._tasks.SequenceEqual(_tasks, ReferenceEqualityComparer.Instance)
        )
        {
            _nodes = before._nodes;
            return;
        }

        var held = (
            from member in members
            from task in state.GetTasks(member)
            where task.HoldsResources
            from address in task.Observed.Addresses
            where networks.ContainsKey(address.Network)
            select (Node: task.NodeId ?? default, Address: address)
        ).ToLookup(
            h => (h.Address.Network, IsIpv6: NetworkSubnetCalculator.IsIpv6(h.Address.Address)),
            h => (h.Node, IPAddress.Parse(h.Address.Address))
        );
        _nodes = networks
            .Values.Where(n => n.Spec.HasOneSubnet)
            .SelectMany(n => Divide(n.Blocks, [.. held[(n.Name, false)]]))
            .Concat(networks.Values.SelectMany(n => Divide(n.Ipv6Blocks, [.. held[(n.Name, true)]])))
            .GroupBy(part => (part.Node, part.Range.BaseAddress.IsIpv6()), part => $"{part.Range}")
            .ToDictionary(
                group => group.Key,
                group =>
                    ((IReadOnlyList<string>)[.. group.Order(StringComparer.Ordinal)]).ReuseIfEqual(
                        before?._nodes.GetValueOrDefault(group.Key)
                    )
            );
    }

    /// <param name="before">The result for an earlier snapshot: unchanged parts are reused.</param>
    public static SharedSubnetAddressMap Build(Snapshot state, SharedSubnetAddressMap? before = null) =>
        new(state, before);

    /// <returns>
    /// The ranges in CIDR notation; no two nodes have the same addresses. The same object as before if unchanged.
    /// </returns>
    public IReadOnlyList<string> GetRanges(NodeId node) => _nodes.GetValueOrDefault((node, false)) ?? None;

    /// <inheritdoc cref="GetRanges"/>
    public IReadOnlyList<string> GetIpv6Ranges(NodeId node) => _nodes.GetValueOrDefault((node, true)) ?? None;

    public bool IsSameAs(SharedSubnetAddressMap other) => ReferenceEquals(_nodes, other._nodes);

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
