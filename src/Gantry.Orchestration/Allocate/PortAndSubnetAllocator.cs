using Gantry.Model.Ids;
using Gantry.Model.Networks;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Store;

namespace Gantry.Orchestration.Allocate;

/// <summary>
/// Allocates what tasks assigned to a node need before they can run: a subnet per network on that node, and published
/// ports that the file left open. Idempotent.
/// </summary>
internal static class PortAndSubnetAllocator
{
    public static void Apply(Transaction tx, IEnumerable<ServiceId> services)
    {
        var outsideSubnets = new SubnetsOutsideNodeRange(tx);
        foreach (var id in services)
        {
            if (tx.IsFull)
                return;
            if (tx.State.Find(id) is not { IsRemoved: false } service)
                continue;
            var nodes = GetNodes(tx.State, service);
            foreach (var attachment in service.Container.Networks)
                AllocateRanges(tx, attachment.Network, nodes, outsideSubnets);
        }
    }

    /// <summary>Releases what was allocated to removed nodes: their subnets become free.</summary>
    public static void ForgetRemovedNodes(Transaction tx)
    {
        var state = tx.State;
        foreach (
            var network in state
                .Networks.Where(n => n.Subnets.Keys.Concat(n.Problems.Keys).Any(IsGone))
                .TakeWhile(_ => !tx.IsFull)
        )
            tx.Put(
                network with
                {
                    Subnets = WithoutRemovedNodes(network.Subnets),
                    Blocks = WithoutRemovedNodes(network.Blocks),
                    Ipv6Blocks = WithoutRemovedNodes(network.Ipv6Blocks),
                    Problems = WithoutRemovedNodes(network.Problems),
                }
            );

        bool IsGone(NodeId id) => state.Find(id) is null;

        Dictionary<NodeId, T> WithoutRemovedNodes<T>(IReadOnlyDictionary<NodeId, T> all) =>
            all.Where(entry => !IsGone(entry.Key)).ToDictionary();
    }

    private static List<Node> GetNodes(Snapshot state, Service service) =>
        [
            .. state
                .GetTasks(service.Id)
                .Where(t => t.HoldsResources)
                .Select(t => t.NodeId)
                .Distinct()
                .Order()
                .Select(id => id is { } known ? state.Find(known) : null)
                .OfType<Node>(),
        ];

    /// <summary>
    /// Chooses numbers for published ports that are written without one. Runs before any task is created: a service
    /// whose port cannot be assigned waits.
    /// </summary>
    public static void ChoosePorts(Transaction tx, IEnumerable<ServiceId> services)
    {
        foreach (var id in services)
        {
            if (tx.IsFull)
                return;
            if (tx.State.Find(id) is { IsRemoved: false } service)
                ChoosePorts(tx, service);
        }
    }

    private static void ChoosePorts(Transaction tx, Service service)
    {
        string? problem = null;
        foreach (var port in service.Spec.Ports)
        {
            if (service.WithAllocatedPort(port).Published != 0)
                continue;
            switch (PublishedPortAllocator.Choose(service.FullName, port, [.. GetClaims(tx.State)]))
            {
                case PortAllocation.AllocatedPort(var number):
                    service = service with
                    {
                        ChosenPorts = new Dictionary<string, int>(service.ChosenPorts)
                        {
                            [Service.GetPortKey(port)] = number,
                        },
                    };
                    tx.Put(service);
                    break;
                case PortAllocation.Exhausted(var reason):
                    problem = reason;
                    break;
            }
        }

        if (problem != service.PortProblem)
            tx.Put(service with { PortProblem = problem });
    }

    // If only one node publishes a port, it is not known beforehand which node that will be.
    private static IEnumerable<PortClaim> GetClaims(Snapshot state) =>
        from service in state.Services
        where !service.IsRemoved
        from port in service.PublishedPorts.Concat(service.Spec.Container.HostPorts)
        select new PortClaim(service.FullName, port);

    private static void AllocateRanges(
        Transaction tx,
        string network,
        List<Node> nodes,
        SubnetsOutsideNodeRange outsideSubnets
    )
    {
        if (tx.State.FindNetwork(network) is not { } existing || existing.Spec.External)
            return;
        var next = existing.Spec.HasOneSubnet
            ? NodeAddressBlockAllocator.Assign(tx.State, existing, nodes.Select(n => n.Id))
            : WithRanges(tx.State, existing, nodes, outsideSubnets);
        next = NodeAddressBlockAllocator.AssignIpv6(tx.State, next, nodes.Select(n => n.Id));
        if (next != existing)
            tx.Put(next);
    }

    private static Network WithRanges(
        Snapshot state,
        Network existing,
        List<Node> nodes,
        SubnetsOutsideNodeRange outsideSubnets
    )
    {
        // Usually nothing has to be allocated: avoid copying networks with many nodes.
        var given = nodes
            .Where(n => !HasRange(existing, n) || existing.Problems.ContainsKey(n.Id))
            .Select(n =>
                (
                    Node: n.Id,
                    Range: HasRange(existing, n)
                        ? (existing.Subnets[n.Id], null)
                        : ChooseRange(state, existing, n, outsideSubnets)
                )
            )
            .Where(g =>
                g.Range.Problem != existing.Problems.GetValueOrDefault(g.Node)
                || (g.Range.Subnet is { } subnet && subnet != existing.Subnets.GetValueOrDefault(g.Node))
            )
            .ToList();
        if (given.Count == 0)
            return existing;
        var (subnets, problems) = (
            new Dictionary<NodeId, string>(existing.Subnets),
            new Dictionary<NodeId, string>(existing.Problems)
        );
        foreach (var (node, range) in given)
        {
            if (range.Subnet is not null)
                subnets[node] = range.Subnet;
            problems.Remove(node);
            if (range.Problem is not null)
                problems[node] = range.Problem;
        }

        return existing with
        {
            Subnets = subnets,
            Problems = problems,
        };
    }

    private static (string? Subnet, string? Problem) ChooseRange(
        Snapshot state,
        Network network,
        Node node,
        SubnetsOutsideNodeRange outsideSubnets
    )
    {
        if (network.Spec.Subnet is { } fromFile)
            return (fromFile, null);

        List<string> taken =
        [
            .. state.Networks.Select(n => n.Subnets.GetValueOrDefault(node.Id)).OfType<string>(),
            .. outsideSubnets.Known,
        ];
        var foreign = node
            .ForeignRanges.Concat(node.RefusedRanges.Select(r => r.Subnet))
            .Concat(HiddenSubnetFinder.FindRanges(state, node))
            .ToList();
        return new SubnetPool(state.Settings.AddressPool, foreign: foreign).Allocate(
            node.Index,
            network.Spec.Name,
            taken
        ) switch
        {
            SubnetAllocation.AllocatedSubnet(var subnet) => (subnet, null),
            SubnetAllocation.Exhausted(var reason) => (null, reason),
            var other => throw new InvalidOperationException($"Unexpected subnet allocation: {other}."),
        };
    }

    // A subnet is replaced only if the node rejects it. A later overlap with a foreign network is not enough, because
    // only the node can tell whether containers already use the subnet.
    private static bool HasRange(Network network, Node node) =>
        network.Subnets.TryGetValue(node.Id, out var range)
        && (
            network.Spec.Subnet is not null
            || !node.RefusedRanges.Contains(new SubnetConflict(network.Spec.Name, range))
        );
}
