using Gantry.Manager.Changes;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.Features.Data.Backups;
using Gantry.Manager.Transport;
using Gantry.Model.Backups;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;
using Gantry.Model.Nodes;
using Gantry.Model.Upgrades;
using Gantry.Store;

namespace Gantry.Manager.Features.Cluster.Upgrades;

/// <summary>The steps of an upgrade in the store. Pure. See decision 0043.</summary>
internal static class UpgradeTransitions
{
    public static ClusterUpgrade? FindRunning(Snapshot state) =>
        state.FindByName<ClusterUpgrade>(ClusterUpgrade.Name) is { FinishedAt: null } upgrade ? upgrade : null;

    /// <summary>Stores the upgrade, and requests its backup.</summary>
    public static ClusterUpgrade Start(Transaction tx, ClusterUpgrade upgrade, Actor actor, DateTimeOffset now)
    {
        if (UpgradeChecks.CheckCluster(tx.State) is { } problem)
            throw ApiProblemFactory.CreateRefused(problem);
        tx.RequestRun(BackupPlanId.Cluster);
        tx.Put(upgrade);
        tx.AddEvent(
            actor.CreateEvent(
                now,
                UpgradeEventType.Started,
                $"{actor} started an upgrade to {upgrade.Version} (SHA-256 {upgrade.Checksum})."
            )
        );
        return upgrade;
    }

    /// <summary>Takes the next step of the running upgrade, if one is due.</summary>
    public static void Advance(ChangeContext change, NodeId? leader)
    {
        var (tx, now) = (change.Tx, change.Now);
        if (FindRunning(tx.State) is not { } upgrade)
            return;

        if (upgrade.Current is not { } id || tx.State.Find(id) is not { } node)
            ChooseNode(tx, upgrade with { Operation = null }, leader, now);
        else if (tx.State.FindOperation(upgrade.Operation ?? 0) is not { } operation)
            QueueOperation(change, upgrade, node);
        else if (operation.State == NodeOperationState.Succeeded)
            CompleteNode(tx, upgrade, node, now);
        else if (operation.State == NodeOperationState.Cancelled)
            Fail(
                tx,
                upgrade,
                $"{operation.Problem} Check the version of node {node.Name} with 'gantry node ls -o wide'.",
                now
            );
        else if (!operation.IsActive)
            Fail(tx, upgrade, $"Node {node.Name} failed. {operation.Problem}", now);
    }

    /// <summary>While no node is being upgraded: records the backup, chooses the next node, or completes.</summary>
    private static void ChooseNode(Transaction tx, ClusterUpgrade upgrade, NodeId? leader, DateTimeOffset now)
    {
        var next = tx
            .State.Nodes.Where(node => upgrade.Pending.Contains(node.Id))
            .OrderBy(node => !node.IsManager)
            .ThenBy(node => node.Id == leader)
            .ThenBy(node => node.Name, StringComparer.Ordinal)
            .FirstOrDefault();
        if (upgrade.Backup is null)
        {
            RecordBackup(tx, upgrade, now);
        }
        else if (next is null)
        {
            tx.Put(upgrade with { Current = null, FinishedAt = now });
            tx.AddEvent(
                new ClusterEvent(now, UpgradeEventType.Completed, $"Upgraded the cluster to {upgrade.Version}.")
            );
        }
        else if (
            UpgradeChecks.GetUpgradableNodes(tx.State).FirstOrDefault(node => node.State != NodeState.Ready) is
            { } failed
        )
        {
            // The new binary may be the cause, and one more restart could cost the managers their quorum.
            Fail(tx, upgrade, $"Node {failed.Name} is no longer ready.", now);
        }
        else
        {
            tx.Put(upgrade with { Current = next.Id });
        }
    }

    private static void QueueOperation(ChangeContext change, ClusterUpgrade upgrade, Node node)
    {
        var timeout = UpgradeNodeHandler.GetTimeout(upgrade);
        var id = new NodeOperationBatch(change)
            .Add(NodeOperationType.Upgrade, $"upgrade/{node.Name}", node.Id, timeout)
            .Id;
        change.Tx.Put(upgrade with { Operation = id, FirstOperation = upgrade.FirstOperation ?? id });
    }

    private static void CompleteNode(Transaction tx, ClusterUpgrade upgrade, Node node, DateTimeOffset now)
    {
        tx.Put(
            upgrade with
            {
                Current = null,
                Pending = [.. upgrade.Pending.Where(id => id != node.Id)],
                Upgraded = [.. upgrade.Upgraded, node.Name],
            }
        );
        tx.AddEvent(
            new ClusterEvent(now, UpgradeEventType.NodeUpgraded, $"Upgraded node {node.Name} to {upgrade.Version}.")
            {
                NodeId = node.Id,
            }
        );
    }

    private static void Fail(Transaction tx, ClusterUpgrade upgrade, string problem, DateTimeOffset now)
    {
        tx.Put(upgrade with { Current = null, FinishedAt = now, Problem = problem });
        tx.AddEvent(
            new ClusterEvent(now, UpgradeEventType.Failed, $"The upgrade to {upgrade.Version} stopped. {problem}")
            {
                NodeId = upgrade.Current,
            }
        );
    }

    private static void RecordBackup(Transaction tx, ClusterUpgrade upgrade, DateTimeOffset now)
    {
        var backup = BackupItemMapper.ToItem(tx.State, BackupPlan.CreateForCluster(tx.State), now);
        if (backup.IsInProgress)
            return;
        if (backup.Problem is null)
            tx.Put(upgrade with { Backup = string.Join(", ", backup.Locations) });
        else
            Fail(tx, upgrade, $"The backup failed, so no node was changed. {backup.Problem}", now);
    }
}
