using Gantry.Manager.State;

namespace Gantry.Manager.Orchestration.Allocate;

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
        var given =
            from network in state.Networks
            from range in network.Subnets
            where state.Find(range.Key) is not { } node || !pool.IsInNodeRange(node.Index, range.Value)
            select range.Value;
        return
        [
            .. state
                .Networks.Where(n => !n.Spec.External)
                .Select(n => n.Spec.Subnet)
                .OfType<string>()
                .Concat(given)
                .Distinct(),
        ];
    }
}
