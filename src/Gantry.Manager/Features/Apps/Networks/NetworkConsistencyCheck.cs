using Gantry.Model.Api;
using Gantry.Model.Networks;
using Gantry.Model.Nodes;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Networks;

/// <summary>Compares the routing targets of the nodes with the running containers. Pure.</summary>
internal static class NetworkConsistencyCheck
{
    private const string Loopback = "127.0.0.1";

    public static IEnumerable<NetworkInconsistency> Check(Snapshot state, IReadOnlyList<NodeNetworkStatus> nodes)
    {
        var serving = state.Services.ToDictionary(
            s => s.FullName,
            s =>
                ServingTaskSelector
                    .Select(state, s.Id, s.ServingRevision)
                    .SelectMany(t => t.Observed.Addresses)
                    .Where(a => !NetworkSubnetCalculator.IsIpv6(a.Address))
                    .ToList()
        );
        return from node in nodes
            let running = GetReachableAddresses(state, node, nodes)
            from finding in CheckMesh(node)
                .Concat(CheckContainers(state, node))
                .Concat(CheckServices(state, node, running, serving))
                .Concat(CheckIngress(state, node, running, serving))
            select finding;
    }

    private static IEnumerable<NetworkInconsistency> CheckMesh(NodeNetworkStatus node)
    {
        if (node.Problem is { } problem)
            yield return new NetworkInconsistency(node.Node, null, $"{node.Node}: {problem}");
        foreach (var peer in node.Peers.Where(p => p.DropsLargePackets))
            yield return new NetworkInconsistency(
                node.Node,
                null,
                $"Packets of {peer.Mtu} bytes between {node.Node} and {peer.Node} are lost, so large responses hang. If this lasts for a minute, set the MTU of both machines' network interfaces to that of the path between them."
            );
        foreach (var peer in node.Peers.Where(p => p.RoundTripMilliseconds is null))
        {
            var location = peer.Endpoint is { } endpoint ? $" at {endpoint}" : "";
            yield return new NetworkInconsistency(
                node.Node,
                null,
                $"Node {node.Node} gets no response from {peer.Node}{location} over the mesh network. Check that this address is correct, and that the firewall on {peer.Node} allows its UDP port."
            );
        }
    }

    private static IEnumerable<NetworkInconsistency> CheckContainers(Snapshot state, NodeNetworkStatus node)
    {
        var running = node.Containers.Select(c => c.Address).ToHashSet();
        return from task in state.FindNode(node.Node) is { } existing ? state.GetTasksOnNode(existing.Id) : []
            where task.IsInService
            from address in task.Observed.Addresses
            where !running.Contains(address.Address)
            select new NetworkInconsistency(
                node.Node,
                $"{task.Stack}_{task.Service}",
                $"{task.Name} should be running on {node.Node} with the IP address {address.Address}, but no container there has this address."
            );
    }

    /// <returns>The addresses of the containers that run on this node, and on those that it reaches.</returns>
    private static HashSet<string> GetReachableAddresses(
        Snapshot state,
        NodeNetworkStatus node,
        IReadOnlyList<NodeNetworkStatus> nodes
    )
    {
        var reachable = node
            .Peers.Where(p => p.RoundTripMilliseconds is not null)
            .Select(p => p.Node)
            .Append(node.Node)
            .ToHashSet();
        var running = nodes
            .Where(n => reachable.Contains(n.Node))
            .SelectMany(n => n.Containers)
            .Select(c => c.Address)
            .ToHashSet();

        // For a node that did not respond, the manager's record is all that is known.
        var silent = reachable.Except(nodes.Select(n => n.Node)).Select(state.FindNode).OfType<Node>();
        running.UnionWith(
            silent
                .SelectMany(n => state.GetTasksOnNode(n.Id))
                .SelectMany(t => t.Observed.Addresses)
                .Select(a => a.Address)
        );
        return running;
    }

    private static IEnumerable<NetworkInconsistency> CheckIngress(
        Snapshot state,
        NodeNetworkStatus node,
        HashSet<string> running,
        Dictionary<string, List<TaskAddress>> serving
    )
    {
        if (node.IngressProblem is { } problem)
            yield return new NetworkInconsistency(node.Node, null, $"{node.Node}: {problem}");

        // A task has one backend, at any of its addresses. Without a network of the cluster it has none to compare.
        foreach (var routed in node.Ingress.Where(r => !r.Backends.Contains(Loopback)))
        {
            var healthy = (serving.GetValueOrDefault(routed.Service) ?? [])
                .Where(a => running.Contains(a.Address))
                .ToList();
            var min = healthy
                .Where(a => state.FindNetwork(a.Network) is { Spec: { SpansNodes: true, Internal: false } })
                .CountBy(a => a.Network)
                .Select(n => n.Value)
                .DefaultIfEmpty()
                .Max();
            List<string> addresses = [.. healthy.Select(a => a.Address).Order(StringComparer.Ordinal)];
            if (routed.Backends.Count < min || routed.Backends.Except(addresses).Any())
                yield return new NetworkInconsistency(
                    node.Node,
                    routed.Service,
                    $"On {node.Node}, the ingress forwards requests for {routed.Service} to {FormatAddresses(routed.Backends)}, but its healthy replicas have {FormatAddresses(addresses)}."
                );
        }
    }

    private static IEnumerable<NetworkInconsistency> CheckServices(
        Snapshot state,
        NodeNetworkStatus node,
        HashSet<string> running,
        Dictionary<string, List<TaskAddress>> serving
    )
    {
        var own = node.Containers.Select(c => c.Address).ToHashSet();
        foreach (var answer in node.Services)
        {
            var spans = state.FindNetwork(answer.Network) is { Spec.SpansNodes: true };
            var expected = (serving.GetValueOrDefault(answer.Service) ?? [])
                .Where(a => a.Network == answer.Network && (spans ? running : own).Contains(a.Address))
                .Select(a => a.Address)
                .Order(StringComparer.Ordinal)
                .ToList();
            if (!answer.Names.SequenceEqual(expected))
                yield return new NetworkInconsistency(
                    node.Node,
                    answer.Service,
                    $"On {node.Node}, DNS resolves {answer.Service} to {FormatAddresses(answer.Names)}, but its healthy replicas on network {answer.Network} have {FormatAddresses(expected)}."
                );
            if (answer.VirtualAddress is { } address && !answer.Targets.SequenceEqual(expected))
                yield return new NetworkInconsistency(
                    node.Node,
                    answer.Service,
                    $"On {node.Node}, the virtual IP {address} of {answer.Service} forwards to {FormatAddresses(answer.Targets)}, but its healthy replicas on network {answer.Network} have {FormatAddresses(expected)}."
                );
        }
    }

    private static string FormatAddresses(IReadOnlyList<string> addresses) =>
        addresses.Count == 0 ? "no address" : string.Join(", ", addresses);
}
