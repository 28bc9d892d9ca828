using Gantry.Store;

namespace Gantry.Orchestration.Allocate;

/// <summary>
/// Subnets that may lie in another node's part of the pool: those that files ask for, and those from an earlier pool.
/// All others can only overlap subnets of their own node. Read once per round: subnets allocated from the pool in a
/// round are never among them, and those allocated for a file are in the file.
/// </summary>
internal sealed class SubnetsOutsideNodeRange(Transaction tx)
{
    private IReadOnlyList<string>? _known;

    public IReadOnlyList<string> Known => _known ??= Find(tx.State);

    private static List<string> Find(Snapshot state)
    {
        var pool = new SubnetPool(state.Settings.AddressPool);
        var indexes = state.Nodes.ToDictionary(node => node.Id, node => node.Index);
        HashSet<string> outside = [];
        foreach (var network in state.Networks)
        {
            if (network.Spec is { External: false, Subnet: { } fromFile })
                outside.Add(fromFile);
            foreach (var (node, subnet) in network.Subnets)
            {
                if (!indexes.TryGetValue(node, out var index) || !pool.IsInNodeRange(index, subnet))
                    outside.Add(subnet);
            }
        }

        return [.. outside];
    }
}
