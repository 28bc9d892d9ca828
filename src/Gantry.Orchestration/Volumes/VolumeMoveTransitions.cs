using Gantry.Model.Events;
using Gantry.Model.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Volumes;

/// <summary>
/// The steps of a move in the store. Each changes all its volumes at once, and does nothing once the move has ended.
/// </summary>
internal static class VolumeMoveTransitions
{
    /// <returns>False if the move has ended.</returns>
    public static bool Update(Transaction tx, string moveId, Func<VolumeMove, VolumeMove> change)
    {
        var volumes = FindActive(tx, moveId);
        foreach (var volume in volumes)
            tx.Put(volume with { Move = change(volume.Move!) });
        return volumes.Count > 0;
    }

    /// <summary>Makes the target the home, and the source's copy stale.</summary>
    /// <param name="notes">Further sentences for the user.</param>
    public static void Complete(Transaction tx, string moveId, IEnumerable<string> notes, DateTimeOffset now)
    {
        if (FindActive(tx, moveId) is not [{ Move: { } move }, ..] volumes)
            return;
        if (tx.State.FindHolders(move.From, volumes).FirstOrDefault() is { } task)
        {
            Fail(tx, moveId, $"Task {task.Name} was started while the last changes were copied.", now);
            return;
        }

        var (from, to) = (tx.State.GetNodeName(move.From), tx.State.GetNodeName(move.To));
        var message = string.Join(
            ' ',
            notes.Prepend(
                $"Moved {FormatNames(volumes)} from {from} to {to}. The data on {from} is kept as a stale copy."
            )
        );
        var ended = move with { Phase = VolumeMovePhase.Succeeded, EndedAt = now, Message = message };
        foreach (var volume in volumes)
            tx.Put(
                volume
                    .MarkStale(move.From)
                    .AddHome(
                        move.To,
                        VolumeHomeState.Chosen,
                        volume.FindHome(move.From)?.Slots ?? [],
                        volume.FindHome(move.From)?.Lineage
                    ) with
                {
                    Move = ended,
                }
            );
        tx.AddEvent(
            new ClusterEvent(now, EventType.VolumeMoved, message) { Stack = volumes[0].Stack, NodeId = move.To }
        );
    }

    /// <summary>
    /// Ends the move and leaves the home unchanged: tasks that were stopped for it start again there.
    /// </summary>
    /// <param name="reason">The reason for the failure, in one or more sentences.</param>
    public static void Fail(Transaction tx, string moveId, string reason, DateTimeOffset now)
    {
        if (FindActive(tx, moveId) is not [{ Move: { } move }, ..] volumes)
            return;
        var message =
            $"The move of {FormatNames(volumes)} to {tx.State.GetNodeName(move.To)} did not finish. {reason.TrimEnd('.')}. "
            + $"The complete data is still on {tx.State.GetNodeName(move.From)}, and services use it there.";
        Update(tx, moveId, active => active with { Phase = VolumeMovePhase.Failed, EndedAt = now, Message = message });
        tx.AddEvent(
            new ClusterEvent(now, EventType.VolumeMoveFailed, message) { Stack = volumes[0].Stack, NodeId = move.From }
        );
    }

    /// <summary>Returns, for example, <c>volumes shop_data, shop_wal</c>.</summary>
    public static string FormatNames(IReadOnlyList<Volume> volumes) =>
        $"{(volumes.Count == 1 ? "volume" : "volumes")} {string.Join(", ", volumes.Select(v => v.Name))}";

    private static List<Volume> FindActive(Transaction tx, string moveId) =>
        tx.State.FindMoving(moveId).FindAll(v => v.Move is { IsActive: true });
}
