using Gantry.Model.Api;
using Gantry.Model.Conditions;
using Gantry.Model.Nodes;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Planning.Conditions;

/// <summary>Derives what is wrong with a volume. Pure.</summary>
/// <remarks>
/// <list type="number">
/// <item>Data that is lost or in doubt is reported first, because it needs a user.</item>
/// <item>Data on an unreachable node is not called lost: its status is unknown.</item>
/// <item>A volume that is being removed has no condition.</item>
/// </list>
/// </remarks>
internal static class VolumeConditions
{
    public static List<Condition> Derive(Snapshot state, Volume volume)
    {
        var condition = FindDoubt(state, volume) ?? FindUnreachableHome(state, volume);
        return [.. new[] { condition, FindWritesLeftBehind(state, volume) }.OfType<Condition>()];
    }

    private static Condition? FindWritesLeftBehind(Snapshot state, Volume volume)
    {
        foreach (var home in volume.IsRemoved ? [] : volume.AbandonedHomes ?? [])
        {
            var node = state.Find(home.Node);
            if (node?.FindMarker(volume.Name)?.Kept is not { } copy || !(copy.ModifiedAt > home.At))
                continue;

            var message =
                $"Its stale copy on node {node.Name} was written to until {copy.ModifiedAt:u}, although it was replaced at {home.At:u}. The current data lacks those writes.";
            var fix =
                $"To look for them, export that copy: gantry volume backup {volume.Name} old.tar --node {node.Name}. Then remove it: gantry volume rm {volume.Name} --node {node.Name}";
            return Create(volume, ConditionReason.StaleCopyChanged, message, fix) with
            {
                Type = ConditionType.WritesLeftBehind,
                Since = copy.Since,
            };
        }

        return null;
    }

    private static Condition? FindDoubt(Snapshot state, Volume volume)
    {
        if (VolumeProblem.Find(state, volume) is not { } problem)
            return null;
        return Create(volume, ConditionReason.DataInDoubt, problem.Reason, problem.Fix ?? "") with
        {
            Since = volume.InDoubtSince ?? state.Settings.Restore?.StartedAt,
        };
    }

    private static Condition? FindUnreachableHome(Snapshot state, Volume volume)
    {
        if (volume.IsRemoved)
            return null;
        var nodes = volume.Homes.Select(home => state.Find(home.Node)).OfType<Node>();
        if (nodes.FirstOrDefault(node => node.State == NodeState.Down || node.IsHeldBack) is not { } down)
            return null;
        var message = $"Its data is on node {down.Name}, which is unreachable.";
        return Create(volume, ConditionReason.NodeUnreachable, message, FormatRecovery(state, volume)) with
        {
            Status = ConditionStatus.Unknown,
            Since = down.StateSince,
        };
    }

    private static string FormatRecovery(Snapshot state, Volume volume)
    {
        if (state.FindFailoverCommand(volume) is { } failover)
            return $"Start the node. To go on without it, and without its last writes: {failover}";
        if (state.FindDump(volume.Name) is not null)
            return $"Start the node, unless its disk is lost. {state.FormatOtherRecovery(volume.Name, "NODE --use")}.";
        return $"Start the node. If its disk is lost, restore a backup: gantry volume restore {volume.Name} FILE --node NODE --use";
    }

    private static Condition Create(Volume volume, string reason, string message, string fix) =>
        new(Condition.OfVolume, volume.Name, ConditionType.VolumeUnavailable, reason, message, fix)
        {
            Stack = volume.Stack,
        };
}
