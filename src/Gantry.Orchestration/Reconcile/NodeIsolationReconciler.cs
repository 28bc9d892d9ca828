using Gantry.Model.Events;
using Gantry.Model.Nodes;
using Gantry.Model.Settings;
using Gantry.Store;

namespace Gantry.Orchestration.Reconcile;

/// <summary>Keeps new tasks off the nodes whose network does not work, as long as another node can take them.</summary>
internal static class NodeIsolationReconciler
{
    public static void Apply(ReconcileContext context)
    {
        var state = context.Tx.State;
        var hasAlternative = state.Nodes.Any(node =>
            node is { State: NodeState.Ready, Availability: NodeAvailability.Active }
            && FindProblem(state, node) is null
        );
        foreach (var node in state.Nodes)
        {
            var problem = hasAlternative ? FindProblem(state, node) : null;
            if ((problem is null) == (node.IsolatedSince is null))
                continue;
            context.Tx.Put(node with { IsolatedSince = problem is null ? null : context.Now });
            if (problem is not null)
                context.Tx.AddEvent(
                    new ClusterEvent(
                        context.Now,
                        EventType.NodeIsolated,
                        $"Node {node.Name} gets no new tasks. {problem}"
                    )
                    {
                        NodeId = node.Id,
                    }
                );
        }
    }

    /// <returns>Why the containers of a ready node cannot be reached; null if they can.</returns>
    public static string? FindProblem(Snapshot state, Node node) =>
        node.State != NodeState.Ready ? null
        : node.Mesh is null
        && state.Settings.Mesh != NodeTrafficEncryptionMode.Off
        && state.Nodes.Any(other => other.Id != node.Id && other.State != NodeState.Unknown)
            ? "WireGuard is not installed. Install the packages wireguard-tools and wireguard-go, and restart Gantry."
        : FindReported(node)?.Message
            ?? (IsCutOff(state, node) ? DescribeSilentPeers(state, node, node.SilentPeers!) : null);

    /// <summary>Returns the problem of its network that the worker reports; null if there is none.</summary>
    public static NodeProblem? FindReported(Node node) =>
        node.FindProblem(NodeProblemType.MeshDown) ?? node.FindProblem(NodeProblemType.RulesFailed);

    public static string DescribeSilentPeers(Snapshot state, Node node, IReadOnlyList<string> peers)
    {
        var twins = state
            .Nodes.Where(other => other.State == NodeState.Ready)
            .OrderBy(other => other.Name, StringComparer.Ordinal)
            .GroupBy(other => (other.Address, other.Mesh?.Port), other => other.Name)
            .FirstOrDefault(names => names.Count() > 1 && names.Intersect([node.Name, .. peers]).Any());
        var fix = twins is null
            ? $"Open UDP port {node.Mesh?.Port} between the nodes."
            : $"Nodes {string.Join(" and ", twins)} advertise the same address, {twins.Key.Address}. Start each with its own --advertise.";
        return $"Its containers cannot reach those on {string.Join(", ", peers)}. {fix}";
    }

    private static bool IsCutOff(Snapshot state, Node node) =>
        node.SilentPeers is { } silent
        && 2 * silent.Count >= state.Nodes.Count(other => other.State == NodeState.Ready);
}
