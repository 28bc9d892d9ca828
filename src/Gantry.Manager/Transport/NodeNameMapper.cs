using Gantry.Model.Ids;
using Gantry.Store;

namespace Gantry.Manager.Transport;

/// <summary>Replaces the IDs of nodes with their names. Pure.</summary>
internal static class NodeNameMapper
{
    public static Dictionary<string, string> IndexByName(Snapshot state, IReadOnlyDictionary<NodeId, string> ofNodes) =>
        ofNodes.OrderBy(n => n.Key).ToDictionary(n => GetName(state, n.Key), n => n.Value);

    private static string GetName(Snapshot state, NodeId id) => state.Find(id)?.Name ?? id.ToString();
}
