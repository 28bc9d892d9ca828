using Gantry.Manager.Orchestration.Volumes;
using Gantry.Manager.State;
using Gantry.Model.Conditions;
using Gantry.Model.Nodes;
using Gantry.Model.Volumes;

namespace Gantry.Manager.Orchestration.Planning.Conditions;

/// <summary>Derives what is wrong with a volume. Pure.</summary>
internal static class VolumeConditions
{
    public static List<Condition> Derive(Snapshot state, Volume volume)
    {
        if (VolumeProblem.Find(state, volume) is { } problem)
            return
            [
                Create(ConditionReason.DataInDoubt, problem.Reason, problem.Fix ?? "") with
                {
                    Since = volume.InDoubtSince ?? state.Settings.Restore?.StartedAt,
                },
            ];
        var down = volume
            .Homes.Select(home => state.Find(home.Node))
            .FirstOrDefault(node => node is { State: NodeState.Down } or { IsHeldBack: true });
        return down is null || volume.IsRemoved
            ? []
            :
            [
                Create(
                    ConditionReason.NodeUnreachable,
                    $"Its data is on node {down.Name}, which is unreachable.",
                    state.FindFailoverCommand(volume) is { } failover
                            ? $"Start the node. To go on without it, and without its last writes: {failover}"
                        : state.FindDump(volume.Name) is not null
                            ? $"Start the node, unless its disk is lost. {state.FormatOtherRecovery(volume.Name, "NODE --use")}."
                        : $"Start the node. If its disk is lost, restore a backup: gantry volume restore {volume.Name} FILE --node NODE --use"
                ) with
                {
                    Status = ConditionStatus.Unknown,
                    Since = down.StateSince,
                },
            ];

        Condition Create(string reason, string message, string fix) =>
            new(Condition.OfVolume, volume.Name, ConditionType.VolumeUnavailable, reason, message, fix)
            {
                Stack = volume.Stack,
            };
    }
}
