using Gantry.Manager.Changes;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.Features.Data.VolumeMoves;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Planning;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.Volumes;

/// <summary>
/// The commands that change the home of a local volume. None of them deletes data: a copy that is given up becomes
/// stale. Each changes the transaction, and returns why it refuses, or null.
/// </summary>
internal static class VolumeHomeOperations
{
    /// <summary>Queues a move, which <c>VolumeMoveHandler</c> carries out. Safe to repeat.</summary>
    /// <param name="from">The source node, or null for the volume's only home.</param>
    public static string? Move(ChangeContext context, string name, Node? from, Node to)
    {
        var state = context.Tx.State;
        var volume = state.FindVolume(name) ?? VolumeHomeDecision.Decide(state, FindOrCreate(state, name), [], []);
        if (!state.IsLocal(volume))
            return $"Volume {name} is not stored on a node, so there is nothing to move: every node can mount it.";
        if (
            (volume.Move is { IsActive: true } active && active.To == to.Id)
            || (volume.Homes is [var only] && only.Node == to.Id)
        )
            return null;
        return FindSource(state, volume, from) is { } source
            ? EnqueueMove(context, new VolumeMovePlan(state, volume, source.Id, context.Now), source, to)
            : DescribeMissingSource(state, volume);
    }

    /// <summary>Ends the move of a volume without changing its home.</summary>
    public static string? CancelMove(ChangeContext context, string name)
    {
        if (context.Tx.State.FindVolume(name)?.Move is not { IsActive: true } move)
            return $"Volume {name} is not being moved.";
        VolumeMoveTransitions.Fail(context.Tx, move.Id, $"{context.Actor} cancelled it.", context.Now);
        if (context.Tx.State.FindOperation(move.Operation) is { IsActive: true } operation)
            NodeOperationTransitions.Cancel(context, operation);
        return null;
    }

    /// <summary>Makes a node's copy the current one, as it is.</summary>
    /// <param name="from">The home node to replace. Null selects the volume's only home, or its only lost home.</param>
    public static string? Use(ChangeContext context, string name, Node node, Node? from)
    {
        var state = context.Tx.State;
        var (volume, copies) = (FindOrCreate(state, name), state.FindCopies(name));
        if (copies.Find(c => c.Node.Id == node.Id) is not { } copy)
            return $"Node {node.Name} has no local volume {name}. Restore a backup there with 'gantry volume restore {name} FILE --node {node.Name} --use', or move the data with 'gantry volume move'.";
        if (copy.Marker?.State == VolumeCopyState.Incomplete)
            return $"The copy of volume {name} on node {node.Name} is incomplete, because a restore has not finished. Restore the backup again.";
        if (FindMoveProblem(volume) is { } moving)
            return moving;

        var uses = state.FindUses(name);
        var replaced = FindReplaced(state, volume, node, from, uses);
        var slots = replaced
            .Append(volume.FindHome(node.Id))
            .SelectMany(home => home?.Slots ?? [])
            .Union(uses.Where(u => !u.IsPerNode && u.Service.OneOffOf is null).Select(u => u.Key))
            .ToList();
        var next = replaced.Aggregate(volume, (v, home) => v.MarkStale(home.Node));
        next = next with
        {
            Homes = [.. next.Homes.Select(home => home with { Slots = [.. home.Slots.Except(slots)] })],
        };
        var isNewest = volume.Homes.Any(copy.Matches);
        if (!isNewest && volume.Homes.Count > 0)
            next = next with { Restore = new VolumeRestore(context.Now) };
        next = VolumeHomeDecision.Choose(next, copy, copies, slots, isNewest);
        context.Tx.Put(RecordAbandonedHomes(context, volume, next));
        var instead =
            replaced.Count == 0
                ? ""
                : $", instead of that on {string.Join(", ", replaced.Select(home => state.GetNodeName(home.Node)))}";
        RecordEvent(
            context,
            volume,
            EventType.VolumeHomeChanged,
            node.Id,
            $"made the copy of volume {name} on node {node.Name} the current one{instead}"
        );
        return null;
    }

    /// <summary>Records that the data on a node was replaced, and makes that node the home if another one is.</summary>
    /// <param name="backup">See <see cref="VolumeRestore.Backup"/>.</param>
    /// <inheritdoc cref="Use" path="/param"/>
    public static string? CompleteRestore(ChangeContext context, string name, Node node, Node? from, string? backup)
    {
        var isElsewhere =
            context.Tx.State.FindVolume(name) is { Homes.Count: > 0 } old && old.FindHome(node.Id) is null;
        if (isElsewhere && Use(context, name, node, from) is { } problem)
            return problem;
        if (context.Tx.State.FindVolume(name) is { } volume)
            context.Tx.Put(volume with { Restore = new VolumeRestore(context.Now, backup) });
        return null;
    }

    /// <summary>Gives up data that is lost or in doubt, so that tasks start with an empty volume.</summary>
    /// <param name="node">The home node to reset, or null for all lost homes.</param>
    public static string? Reset(ChangeContext context, string name, Node? node)
    {
        var state = context.Tx.State;
        var (volume, copies) = (FindOrCreate(state, name), state.FindCopies(name));
        var lost = volume
            .Homes.Where(home => (node is null || node.Id == home.Node) && IsLost(state, volume, home))
            .ToList();
        var undecided = VolumeHomeDecision.FindUndecided(volume, copies, isPerNode: false);
        if (lost.Count == 0 && undecided.Count == 0)
            return $"Volume {name} has not lost its data, so there is nothing to reset. To delete the data, remove the services that use it, and then the volume.";
        if (FindMoveProblem(volume) is { } moving)
            return moving;

        // A generation above all others, so that no copy counts as newer than the empty one.
        var next = volume with { Generation = copies.Select(c => c.Generation).Append(volume.Generation).Max() };
        next = lost.Select(home => home.Node).Aggregate(next, (v, id) => v.RemoveNode(id));
        next = copies
            .Select(c => c.Node.Id)
            .Where(id => next.FindHome(id) is null)
            .Aggregate(next, (v, id) => v.MarkStale(id));
        context.Tx.Put(RecordAbandonedHomes(context, volume, next) with { Restore = null });
        RecordEvent(
            context,
            volume,
            EventType.VolumeReset,
            node?.Id,
            $"reset volume {name}: tasks start with an empty volume"
        );
        return null;
    }

    private static Volume RecordAbandonedHomes(ChangeContext context, Volume before, Volume after)
    {
        var abandoned = before
            .Homes.Where(home => after.StaleNodes.Contains(home.Node))
            .Where(home => context.Tx.State.Find(home.Node) is { State: not NodeState.Ready })
            .Select(home => new AbandonedHome(home.Node, context.Now))
            .ToList();
        return abandoned.Count == 0
            ? after
            : after with
            {
                AbandonedHomes = [.. after.AbandonedHomes ?? [], .. abandoned],
            };
    }

    private static string? EnqueueMove(ChangeContext context, VolumeMovePlan plan, Node source, Node target)
    {
        if ((plan.FindProblem() ?? plan.FindProblem(target)) is { } problem)
            return problem;
        var move = new VolumeMove(
            context.Ids.CreateTaskId().ToString(),
            source.Id,
            target.Id,
            VolumeMovePhase.Queued,
            context.Now
        )
        {
            Operation = VolumeMoveHandler.Enqueue(context, plan.Volumes[0].Name, source.Id).Id,
        };
        foreach (var volume in plan.Volumes)
            context.Tx.Put(volume with { Move = move });
        RecordEvent(
            context,
            plan.Volumes[0],
            EventType.VolumeMoveStarted,
            target.Id,
            $"started to move {VolumeMoveTransitions.FormatNames(plan.Volumes)} from {source.Name} to {target.Name}"
        );
        return null;
    }

    private static Node? FindSource(Snapshot state, Volume volume, Node? node) =>
        volume.Homes.Where(home => node is null || home.Node == node.Id).ToList() is [var only]
            ? state.Find(only.Node)
            : null;

    // Where each node has a volume of its own, the other homes stay.
    private static List<VolumeHome> FindReplaced(
        Snapshot state,
        Volume volume,
        Node node,
        Node? from,
        List<VolumeUse> uses
    )
    {
        var others = volume.Homes.Where(home => home.Node != node.Id).ToList();
        if (!uses.Exists(use => use.IsPerNode))
            return others;
        if (from is not null)
            return others.FindAll(home => home.Node == from.Id);
        return volume.FindHome(node.Id) is null && others.FindAll(home => IsLost(state, volume, home)) is [var lost]
            ? [lost]
            : [];
    }

    /// <summary>Whether the node is down, or is known to lack the data.</summary>
    public static bool IsLost(Snapshot state, Volume volume, VolumeHome home) =>
        state.Find(home.Node) is { State: NodeState.Down } || VolumeProblem.FindLoss(state, volume, home) is not null;

    private static string DescribeMissingSource(Snapshot state, Volume volume) =>
        VolumeProblem.Find(state, volume) is { } problem ? $"{problem.Reason} {problem.Fix}"
        : volume.Homes.Count == 0 ? $"Volume {volume.Name} has no data on any node yet."
        : $"The current data of volume {volume.Name} is on {string.Join(", ", volume.Homes.Select(h => state.GetNodeName(h.Node)))}. Choose one of these with --from.";

    private static string? FindMoveProblem(Volume volume) =>
        volume.Move is { IsActive: true }
            ? $"Volume {volume.Name} is being moved. Wait for that, or cancel it with 'gantry volume move {volume.Name} --cancel'."
            : null;

    // A volume that no stack declares has no record.
    private static Volume FindOrCreate(Snapshot state, string name) =>
        state.FindVolume(name) ?? new Volume(null, new VolumeSpec(name), []);

    private static void RecordEvent(
        ChangeContext context,
        Volume volume,
        string type,
        NodeId? node,
        string description
    ) =>
        context.Tx.AddEvent(
            new ClusterEvent(context.Now, type, $"{context.Actor} {description}.")
            {
                Stack = volume.Stack,
                NodeId = node,
                Actor = context.Actor.Name,
                Address = context.Actor.Address,
            }
        );
}
