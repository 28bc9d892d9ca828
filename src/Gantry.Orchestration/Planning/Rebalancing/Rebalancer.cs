using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Services;
using Gantry.Model.Settings;
using Gantry.Model.Tasks;
using Gantry.Store;

namespace Gantry.Orchestration.Planning.Rebalancing;

/// <summary>Marks the tasks that are to move; reconcile rounds do the rest.</summary>
internal static class Rebalancer
{
    /// <summary>
    /// Minimum time between two automatic plans, and after a node joined or was lost: the effect of earlier moves must
    /// be visible first.
    /// </summary>
    private static readonly TimeSpan Cooldown = TimeSpan.FromMinutes(1);

    /// <param name="actor">Null for an automatic plan.</param>
    public static void Put(Transaction tx, RebalancePlan plan, Actor? actor, DateTimeOffset now)
    {
        foreach (var move in plan.Moves)
        {
            tx.Put(move.Task with { Move = new TaskMove(move.To.Id, now) });
            tx.AddEvent(
                new ClusterEvent(
                    now,
                    EventType.TaskMoving,
                    $"{move.Task.Name} moves from node {move.From.Name} to {move.To.Name}: {move.Why}."
                )
                {
                    Stack = move.Task.Stack,
                    Service = move.Task.Service,
                    TaskId = move.Task.Id,
                    NodeId = move.From.Id,
                    Actor = actor?.Name,
                    Address = actor?.Address,
                }
            );
        }
    }

    /// <summary>
    /// Plans moves if automatic rebalancing is on and the cluster is stable. Repeating it within a minute changes
    /// nothing.
    /// </summary>
    public static void RebalanceIfStable(Transaction tx, DateTimeOffset now)
    {
        var state = tx.State;
        if (
            state.Settings.Rebalance != RebalanceMode.Auto
            || state.Nodes.Any(n => IsRecent(n.StateSince))
            || state.Tasks.Any(t => IsRecent(t.Move?.Since))
        )
            return;

        // Only a user's request moves a task away from a path that it can write to, even if that seems to hold no data.
        var writers = state
            .Services.Where(s => s.Container.Mounts.Any(m => m is { Type: MountType.Bind, ReadOnly: false }))
            .Select(s => s.Id)
            .ToList();
        Put(
            tx,
            RebalancePlan.Create(
                state,
                RebalanceRequest.DefaultMoves,
                RebalanceRequest.DefaultPerService,
                now,
                writers
            ),
            actor: null,
            now
        );

        bool IsRecent(DateTimeOffset? timestamp) => timestamp is { } known && now - known < Cooldown;
    }
}
