using Gantry.Model.Api;
using Gantry.Model.Conditions;
using Gantry.Model.Nodes;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Allocate;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Reconcile;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Planning.Conditions;

/// <summary>Derives what is wrong with a node, the worst first. Pure.</summary>
internal static class NodeConditions
{
    public static List<Condition> Derive(Snapshot state, Node node)
    {
        if (node.HasNoWorker)
            return [];

        var fullDisk = FindFullDisk(state, node);
        var reported = node.State == NodeState.Ready ? node.Problems : [];
        Condition?[] conditions =
        [
            FindDown(AccountForRestore(state, node)),
            FindNetworkProblem(state, node),
            FindClones(node),
            FindFlapping(node),
            FindRejection(state, node),
            .. reported.Select(problem => ToCondition(node, problem, isDiskFull: fullDisk is not null)),
            fullDisk,
        ];
        return [.. conditions.OfType<Condition>()];
    }

    /// <summary>Returns the node as it is shown. During a restore, its stored state may be that of the backup.</summary>
    public static Node AccountForRestore(Snapshot state, Node node) =>
        node switch
        {
            _ when !state.Settings.IsRestoring || node.HasNoWorker => node,
            { State: NodeState.Ready, Inventory: null } => node with
            {
                State = NodeState.Suspected,
                StateSince = state.Settings.Restore?.StartedAt,
                Problem = "it has not reported since the restore",
            },
            { State: NodeState.Down } => node with
            {
                Problem = "unreachable: no tasks are replaced until the restore is complete",
            },
            _ => node,
        };

    private static Condition Create(Node node, string type, string reason, string message, string fix) =>
        new(Condition.OfNode, node.Name, type, reason, message, fix);

    private static Condition? FindDown(Node node)
    {
        if (node.State == NodeState.Ready)
            return null;
        const string Check = "Check the machine, and run 'gantry doctor' on it.";
        var (reason, fix) = node switch
        {
            { IsHeldBack: true } => (
                ConditionReason.MassSilence,
                $"Check the network of the manager. If the machine is gone, have its tasks replaced: gantry node declare-lost {node.Name}"
            ),
            { State: NodeState.Suspected } => (ConditionReason.Suspected, Check),
            { State: NodeState.Down } => (
                ConditionReason.Unreachable,
                $"{Check} To put another machine in its place: gantry node token create --replace {node.Name}"
            ),
            { State: NodeState.EngineDown } => (ConditionReason.EngineDown, "Start or restart Docker on the node."),
            { State: NodeState.Incompatible } => (
                ConditionReason.Incompatible,
                "Install the manager's version of Gantry on the node."
            ),
            _ => (ConditionReason.NeverConnected, Check),
        };
        return Create(node, ConditionType.NodeDown, reason, node.Problem ?? "its worker has not connected", fix) with
        {
            Status = node.State == NodeState.Suspected ? ConditionStatus.Unknown : ConditionStatus.True,
            Since = node.StateSince ?? node.CreatedAt,
        };
    }

    private static Condition? FindNetworkProblem(Snapshot state, Node node) =>
        (NodeIsolationReconciler.FindProblem(state, node) ?? FindBrokenLinks(state, node)) is not { } problem
            ? FindHiddenSubnet(state, node)
            : Create(
                node,
                ConditionType.NetworkUnavailable,
                NodeIsolationReconciler.FindReported(node)?.Type == NodeProblemType.RulesFailed
                    ? ConditionReason.RulesFailed
                    : ConditionReason.MeshDown,
                problem,
                state.Settings.IsRestoring
                    ? "Nodes learn the new key of a restored manager only after 'gantry cluster confirm-restore'."
                    : "Run 'gantry doctor' on the node. To see its connections: gantry network mesh"
            ) with
            {
                Since = node.IsolatedSince,
            };

    private static Condition? FindHiddenSubnet(Snapshot state, Node node) =>
        node.State == NodeState.Ready && HiddenSubnetFinder.Describe(state, node) is { } problem
            ? Create(
                node,
                ConditionType.NetworkUnavailable,
                ConditionReason.MeshDown,
                problem,
                $"Give that interface or network a range outside of {state.Settings.AddressPool}, or drain the node."
            )
            : null;

    // A node that reaches few others is named alone, not each of those others.
    private static string? FindBrokenLinks(Snapshot state, Node node) =>
        node.State == NodeState.Ready
        && node.SilentPeers?.Where(name => state.FindNode(name) is { IsolatedSince: null }).ToList() is [_, ..] peers
            ? NodeIsolationReconciler.DescribeSilentPeers(state, node, peers)
            : null;

    private static Condition? FindClones(Node node) =>
        node.Clones is not [var first, ..] clones
            ? null
            : Create(
                node,
                ConditionType.NodeCloned,
                ConditionReason.DuplicateKey,
                $"another machine has a copy of its key, and is refused: {string.Join(", ", clones.Select(clone => clone.Addresses is [var address, ..] ? address : node.Address).Distinct())}",
                $"Switch off the machine that you do not want to keep, or run 'gantry worker uninstall' on it. Then run: gantry node update {node.Name} --forget-clones"
            ) with
            {
                Since = first.RefusedAt,
            };

    private static Condition? FindFlapping(Node node) =>
        node is not { State: NodeState.Ready, SettledAt: not null }
            ? null
            : Create(
                node,
                ConditionType.NodeFlapping,
                ConditionReason.Unreachable,
                node.Problem ?? "it was lost repeatedly",
                "Check the network and the load of the machine."
            ) with
            {
                Since = node.StateSince,
            };

    // The task runs elsewhere by now, so nothing else would tell of the fault.
    private static Condition? FindRejection(Snapshot state, Node node) =>
        state.GetTasksOnNode(node.Id).Where(task => task.State == TaskState.Rejected).MaxBy(task => task.EndedAt)
            is not { } rejected
        || rejected.EndedAt < node.StateSince
        || state
            .GetTasksOnNode(node.Id)
            .Any(task => task.ServiceId == rejected.ServiceId && task.InServiceSince > rejected.EndedAt)
            ? null
            : Create(
                node,
                ConditionType.TasksRejected,
                ConditionReason.Failed,
                $"it could not start {rejected.Name}: {rejected.Observed.Message}",
                "Correct the cause, and restart Docker on the node."
            ) with
            {
                Since = rejected.EndedAt,
            };

    private static string DescribeKeptCopies(Snapshot state, Node node)
    {
        var largest = KeptCopyRules
            .FindAll(state, node)
            .OrderByDescending(copy => copy.Bytes)
            .Take(3)
            .Select(copy => copy.Bytes is { } bytes ? $"{copy.Name} ({ByteSizeFormatter.Format(bytes)})" : copy.Name)
            .ToList();
        return largest is []
            ? ""
            : $" Its largest kept copies of volumes, which 'gantry volume rm NAME --node {node.Name}' removes: {string.Join(", ", largest)}.";
    }

    /// <returns>Null if another condition shows the problem.</returns>
    private static Condition? ToCondition(Node node, NodeProblem problem, bool isDiskFull)
    {
        var condition = Create(
            node,
            problem.Type,
            ConditionReason.Failed,
            problem.Message,
            "Run 'gantry doctor' on the node."
        ) with
        {
            Since = problem.Since,
        };
        return problem.Type switch
        {
            NodeProblemType.MeshDown or NodeProblemType.RulesFailed => null,
            NodeProblemType.DiskUnwritable when isDiskFull => null,
            NodeProblemType.DiskUnwritable => condition with
            {
                Message = $"it cannot write to its data directory: {problem.Message}",
                Fix = "Check the free space, the mount options and the kernel's log (dmesg).",
            },
            NodeProblemType.DiskStalled => condition with
            {
                Reason = ConditionReason.Overdue,
                Fix =
                    $"Check the disk, and the kernel's log (dmesg). If it does not recover, switch the machine off, and run: gantry node declare-lost {node.Name}",
            },
            NodeProblemType.IngressBlocked => condition with
            {
                Fix = "Correct the cause on the node. To see the routes: gantry ingress routes",
            },
            _ => condition,
        };
    }

    private static Condition? FindFullDisk(Snapshot state, Node node) =>
        !NodeDiskPressureDetector.IsFilling(node)
            ? null
            : Create(
                node,
                ConditionType.DiskFilling,
                node.IsDiskFull ? ConditionReason.DiskFull : ConditionReason.DiskUsageHigh,
                $"disk {NodeDiskPressureDetector.GetShare(node) * 100:0} % full{(node.Usage.DiskInodeShare >= NodeDiskPressureDetector.GetShare(node) ? " by its number of files (df -i)" : "")}{(node.IsDiskFull ? ": it cannot pull new images" : "")}",
                $"Free some space{(DiskBudget.Background.IsUsedUp(node) ? ": the rest is kept for deploys, so no backup, push or preview uses it" : "")}.{DescribeKeptCopies(state, node)} To remove unused images: gantry image prune"
            ) with
            {
                Since = node.DiskFillingSince,
            };
}
