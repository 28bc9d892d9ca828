using Gantry.Manager.Features.Cluster.Managers;
using Gantry.Model.Ids;
using Gantry.Nodes.Workers;
using Gantry.Store;

namespace Gantry.Nodes.Managers;

/// <summary>Answers a manager's questions about its node, for one term.</summary>
internal sealed class ManagerMachine(
    NodeContext node,
    ManagerHost host,
    StateStore store,
    LocalManager local,
    SharedOptions shared
) : IManagerMachine
{
    public double? GetDiskShare() => node.GetDiskShare();

    public string? FindEtcdBinary() => node.FindEtcd();

    public string? FindPromotionProblem() => local.Group is null ? node.FindReplicationProblem() : null;

    public string? FindLoopProblem() => node.Worker.Failures.FindProblem();

    public string? FindStoreProblem() =>
        ServerSelfChecks.FindStoreProblem(local.IsReadOnly ? null : store, node.DataDirectory);

    public List<string> FindOtherOptions(NodeId other, IReadOnlyDictionary<string, string> options) =>
        [.. shared.FindDifferences(other, options, host.Keys.HasPassphrase)];
}
