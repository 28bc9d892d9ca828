using Gantry.Manager.NodeCalls;
using Gantry.Model.Api;
using Gantry.Model.Nodes;
using Gantry.Model.Upgrades;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Features.Cluster.Upgrades;

/// <summary>Finds the reasons to refuse an upgrade. Each check returns null if there is none. Pure.</summary>
internal static class UpgradeChecks
{
    /// <summary>The steps of an upgrade run in a node's worker.</summary>
    public static IEnumerable<Node> GetUpgradableNodes(Snapshot state) => state.Nodes.Where(node => !node.HasNoWorker);

    /// <summary>Restarting one manager while another is away could cost the quorum.</summary>
    public static string? CheckManagers(Snapshot state, IEnumerable<ManagerItem> managers, string version) =>
        Join(
            from manager in managers
            where manager.Role != ManagerItem.Failed
            join node in state.Nodes on manager.Node equals node.Name
            select (node, CheckManager(node, manager, version))
        );

    public static string? CheckCluster(Snapshot state) =>
        state.Settings.IsRestoring
            ? "The cluster is being restored. Finish the restore first: see 'gantry cluster status'."
        : UpgradeTransitions.FindRunning(state) is { } running
            ? $"An upgrade to {running.Version} is running. Follow it with 'gantry cluster upgrade'."
        : Join(GetUpgradableNodes(state).Select(node => (node, CheckNode(node))));

    /// <param name="results">One for each node.</param>
    public static string? CheckUploads(IEnumerable<Node> nodes, IEnumerable<NodeUpgradeResult> results) =>
        Join(nodes.Zip(results, (node, result) => (node, result.Problem)));

    /// <param name="versions">The version of the new binary, as each node has read it.</param>
    public static string? CheckVersions(NodeResults<string> versions) =>
        Join([
            .. versions.Failures.Select(failure => (failure.Node, failure.Error.Reason)),
            .. versions.Answers.Select(version => (version.Node, CheckVersion(version.Node, version.Answer))),
        ]);

    private static string? CheckManager(Node node, ManagerItem manager, string version) =>
        !manager.IsReachable ? "Its manager is unreachable. See 'gantry cluster status'."
        : node.HasNoWorker && manager.Version != version ? "It runs with --no-worker. Upgrade it by hand first."
        : null;

    private static string? CheckNode(Node node) =>
        node.State != NodeState.Ready ? "It is not ready. Repair it, or remove it with 'gantry node rm'." : null;

    private static string? CheckVersion(Node node, string version) =>
        ReleaseVersion.IsNewer(node.Version ?? "", version)
            ? $"It runs {node.Version}, and cannot be downgraded to {version}. Use a newer binary."
            : null;

    private static string? Join(IEnumerable<(Node Node, string? Problem)> findings)
    {
        var sentences = findings
            .Where(finding => finding.Problem is not null)
            .GroupBy(finding => finding.Problem, finding => finding.Node.Name)
            .Select(names =>
                $"Cannot upgrade node {string.Join(", ", names.Order(StringComparer.Ordinal))}. {names.Key}"
            );
        return string.Join(' ', sentences) is { Length: > 0 } text ? text : null;
    }
}
