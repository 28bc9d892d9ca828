using System.Net;
using Gantry.Model.Ids;
using Gantry.Model.Networks;
using Gantry.Store;
using Blocks = System.Collections.Generic.IReadOnlyDictionary<
    Gantry.Model.Ids.NodeId,
    System.Collections.Generic.IReadOnlyList<string>
>;

namespace Gantry.Orchestration.Allocate;

/// <summary>
/// Divides cluster-wide subnets into address blocks for each node. This applies to IPv4 subnets that a file sets and to
/// all IPv6 subnets. A node gets more blocks as its tasks need them, so the whole subnet is usable wherever the tasks
/// run. Pure.
/// </summary>
internal static class NodeAddressBlockAllocator
{
    /// <returns>
    /// The network with enough IPv4 addresses for the tasks of these nodes; the same object if it had them.
    /// </returns>
    public static Network Assign(Snapshot state, Network network, IEnumerable<NodeId> nodes)
    {
        foreach (var node in nodes)
        {
            var subnet = network.Subnets.GetValueOrDefault(node) ?? network.Spec.Subnet ?? "";
            var blocks = new SharedSubnet(state, network, IPNetwork.Parse(subnet), network.Spec.Addresses).Extend(
                network.Blocks,
                node
            );
            if (blocks is null)
                network = WithProblem(
                    network,
                    node,
                    $"Network '{network.Name}' has no free IP addresses for this node: subnet {network.Spec.Subnet} is full. Stop tasks that use the network, or give it a larger subnet."
                );
            else if (
                blocks != network.Blocks
                || !network.Subnets.ContainsKey(node)
                || network.Problems.ContainsKey(node)
            )
                network = network with
                {
                    Subnets = new Dictionary<NodeId, string>(network.Subnets) { [node] = subnet },
                    Blocks = blocks,
                    Problems = network.Problems.Where(p => p.Key != node).ToDictionary(),
                };
        }

        return network;
    }

    /// <returns>
    /// The network with IPv6 addresses for the tasks of these nodes, as far as addresses are available; the same object
    /// if it had them.
    /// </returns>
    public static Network AssignIpv6(Snapshot state, Network network, IEnumerable<NodeId> nodes)
    {
        if (!network.Spec.SpansNodes || network.Spec.GetIpv6Subnet($"{state.Settings.ClusterId}") is not { } text)
            return network;
        var subnet = new SharedSubnet(state, network, IPNetwork.Parse(text), network.Spec.Ipv6Addresses);
        var blocks = nodes.Aggregate(network.Ipv6Blocks, (specified, node) =>
            subnet.Extend(specified, node) ?? specified
        );
        return blocks == network.Ipv6Blocks ? network : network with { Ipv6Blocks = blocks };
    }

    private static Network WithProblem(Network network, NodeId node, string problem) =>
        network.Problems.GetValueOrDefault(node) == problem
            ? network
            : network with
            {
                Problems = new Dictionary<NodeId, string>(network.Problems) { [node] = problem },
            };

    /// <summary>The subnet of a network in one IP version.</summary>
    private sealed class SharedSubnet(Snapshot state, Network network, IPNetwork whole, IpamSpec? ipam)
    {
        /// <summary>A block is a sixteenth of the subnet, within the bounds below.</summary>
        private const int AdditionalPrefixBits = 4;

        private const int MinHostBits = 2;
        private const int MaxIpv4HostBits = 8;

        /// <summary>The kernel needs an entry for each IPv6 address of another node.</summary>
        private const int MaxIpv6HostBits = 5;

        private readonly List<IPAddress> _unusable =
        [
            .. NetworkSubnetCalculator
                .GetReservedAddresses(whole, ipam)
                .Union(
                    from service in state.Services
                    where !service.IsRemoved
                    from address in service.Spec.Container.GetFixedAddresses()
                    where address.Network == network.Name
                    select IPAddress.Parse(address.Address)
                ),
        ];

        /// <returns>The same object if the node has enough addresses; null if it cannot get enough.</returns>
        public Blocks? Extend(Blocks blocks, NodeId node)
        {
            var needed = Math.Max(1, CountAddressesOnNode(node));
            return Extend(blocks, node, needed)
                ?? Extend(
                    blocks.Where(b => b.Key == node || CountAddressesOnNode(b.Key) > 0).ToDictionary(),
                    node,
                    needed
                );
        }

        private Blocks? Extend(Blocks blocks, NodeId node, int needed)
        {
            var own = (blocks.GetValueOrDefault(node) ?? []).Select(b => IPNetwork.Parse(b)).ToList();
            var capacity = own.Sum(CountUsableAddresses);
            if (capacity >= needed)
                return blocks;
            var taken = blocks.Values.SelectMany(b => b).Select(b => IPNetwork.Parse(b)).ToList();
            if (NetworkSubnetCalculator.GetVirtualRange(whole) is { } ofServices)
                taken.Add(ofServices);
            foreach (
                var block in EnumerateBlocks()
                    .TakeWhile(_ => capacity < needed)
                    .Where(b => !taken.Exists(t => t.Overlaps(b)) && CountUsableAddresses(b) > 0)
            )
            {
                own.Add(block);
                capacity += CountUsableAddresses(block);
            }

            return capacity < needed
                ? null
                : new Dictionary<NodeId, IReadOnlyList<string>>(blocks) { [node] = [.. own.Select(b => $"{b}")] };
        }

        private int CountUsableAddresses(IPNetwork block) => (int)block.GetSize() - _unusable.Count(block.Contains);

        private IEnumerable<IPNetwork> EnumerateBlocks()
        {
            var range = IPNetwork.TryParse(ipam?.IpRange, out var part) && whole.Overlaps(part) ? part : whole;
            var max = whole.BaseAddress.IsIpv6() ? MaxIpv6HostBits : MaxIpv4HostBits;
            return range.Split(
                Math.Min(range.GetHostBits(), Math.Clamp(range.GetHostBits() - AdditionalPrefixBits, MinHostBits, max))
            );
        }

        private int CountAddressesOnNode(NodeId node) =>
            state
                .GetTasksOnNode(node)
                .Count(t =>
                    t.HoldsResources
                    && state.FindRevision(t.ServiceId, t.Revision) is { } revision
                    && revision.Container.Networks.Any(n =>
                        n.Network == network.Name
                        && (whole.BaseAddress.IsIpv6() ? n.Ipv6Address : n.Ipv4Address) is null
                    )
                );
    }
}
