using Gantry.Manager.Changes;
using Gantry.Manager.Features.Access.Users;
using Gantry.Manager.Features.Data.Backups;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Settings;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.RestoreReview;

/// <summary>The steps of a restore in the store: begin, confirm, complete. Pure. See decision 0040.</summary>
internal static class RestoreTransitions
{
    /// <summary>Holds the cluster, which then has a single manager.</summary>
    /// <param name="ownNode">The node on which the restored manager runs.</param>
    public static void Begin(Transaction tx, ClusterRestore restore, NodeId ownNode, DateTimeOffset now)
    {
        var former = tx
            .State.Nodes.Where(node => node.IsManager && node.Id != ownNode)
            .Select(node => node.Id)
            .ToList();
        RestoreHold.Begin(
            tx,
            restore with
            {
                FormerManagers = former.Count > 0 ? former : null,
                IsReadingStorage = (tx.State.GetBackupSettings().S3 ?? tx.State.Settings.Copy?.S3) is not null,
            },
            now
        );
        tx.ResetToSingleManager(ownNode);
        tx.AddEvent(
            new ClusterEvent(
                now,
                RestoreEventType.Started,
                $"The manager was restored from a backup of {restore.BackupCreatedAt:u}."
            )
        );
        RestoredCredentials.Record(tx, now);
    }

    /// <summary>Lets the workers follow the backup. Safe to repeat.</summary>
    public static RestoreItem Confirm(
        Transaction tx,
        Func<string, bool> hasBlob,
        bool isForced,
        Actor actor,
        DateTimeOffset now
    )
    {
        if (RestoreComparison.Compare(tx.State, hasBlob) is not { } restore)
            throw ApiProblemFactory.CreateRefused("No restore is waiting for a confirmation.");
        if (restore.IsConfirmed)
            return restore;
        if (restore.SilentNodes.Count > 0 && !isForced)
            throw ApiProblemFactory
                .CreateRefused(
                    $"These nodes have not reported, and may have newer containers or data: {string.Join(", ", restore.SilentNodes)}. If the manager's address has changed, restart their workers with --join and the new address. A node that joined after the backup also needs a new token."
                )
                .WithNextStep(DataNextSteps.ForceRestoreConfirmation());

        MarkSilentNodesDown(tx, actor, now);
        Confirm(tx, actor.CreateEvent(now, RestoreEventType.Confirmed, $"{actor} confirmed the restore."));
        return restore with { IsConfirmed = true };
    }

    /// <summary>Takes the next step that needs no user, if there is one.</summary>
    public static void Advance(Transaction tx, Func<string, bool> hasBlob, DateTimeOffset now)
    {
        var state = tx.State;
        var restore = RestoreComparison.Compare(state, hasBlob);
        if (restore is { IsConfirmed: false, SilentNodes: [], Differences: [] })
            Confirm(
                tx,
                new ClusterEvent(
                    now,
                    RestoreEventType.Confirmed,
                    "The restore needs no confirmation: all nodes match the backup."
                )
            );
        else if (restore is { IsConfirmed: true } && !RestoreComparison.AreUnknownContainersRunning(state))
            Complete(tx, now);
    }

    // Failure detection would wait for ever if most nodes are among them.
    private static void MarkSilentNodesDown(Transaction tx, Actor actor, DateTimeOffset now)
    {
        foreach (
            var node in tx.State.Nodes.Where(node =>
                node.State is NodeState.Ready or NodeState.Suspected && !RestoreComparison.HasReported(node)
            )
        )
        {
            tx.Put(NodeLossTracker.MarkDown(node, now));
            tx.AddEvent(
                actor.CreateEvent(
                    now,
                    EventType.NodeDown,
                    $"Node {node.Name} has not reported since the restore: its tasks are replaced on other nodes."
                ) with
                {
                    NodeId = node.Id,
                }
            );
        }
    }

    private static void Confirm(Transaction tx, ClusterEvent confirmation)
    {
        foreach (var (name, reason) in OutdatedStackFinder.Find(tx.State))
        {
            tx.Put(tx.State.FindStack(name)! with { IsStopped = true });
            tx.AddEvent(new ClusterEvent(confirmation.At, EventType.StackStopping, reason) { Stack = name });
        }

        if (tx.State.Settings.Restore!.RecoversData)
            DataRecoveryRules.Hold(tx);

        var state = tx.State;
        foreach (var volume in state.Volumes)
            tx.Put(RestoredVolumeDecision.AdoptNewerCopies(state, volume));
        foreach (
            var task in state.Tasks.Where(task =>
                task.IsLive && state.IsOnlyInBackup(task) && (MustNotStart(state, task) || IsSuperseded(state, task))
            )
        )
            tx.Put(task with { Desired = DesiredTaskState.Shutdown, IsStopRequested = true });
        tx.Put(state.Settings with { Restore = state.Settings.Restore! with { ConfirmedAt = confirmation.At } });
        tx.AddEvent(confirmation);
    }

    // A worker would start such a task at once, beside newer containers and even in a stopped stack. The task of a job
    // stays if its stack runs, because its container may hold the result.
    private static bool MustNotStart(Snapshot state, ServiceTask task) =>
        task.State is >= TaskState.Assigned and < TaskState.Running
        && (task.Run is null || state.FindStack(task.Stack) is { IsStopped: true });

    // As the old side of an update, it would be restarted while the new version waits for a dependency, or if that fails.
    // Its data may belong to a newer version by now.
    private static bool IsSuperseded(Snapshot state, ServiceTask task) =>
        task.Run is null && state.FindStack(task.Stack) is { } stack && stack.Revision != stack.AppliedRevision;

    private static void Complete(Transaction tx, DateTimeOffset now)
    {
        var state = tx.State;
        foreach (var node in state.Nodes)
            tx.Put(node with { Inventory = null });
        tx.Put(state.Settings with { Restore = state.Settings.Restore! with { CompletedAt = now } });

        // A new machine has no local backup, and the earlier ones do not know what the restore has changed.
        if (BackupPlan.CreateForCluster(state) is { Schedule: not BackupSettings.Off, Status: var status })
            tx.Put(status with { Requests = status.Requests + 1 });
        tx.AddEvent(
            new ClusterEvent(
                now,
                RestoreEventType.Completed,
                "The restore is complete: the manager starts and replaces tasks again."
            )
        );
    }
}
