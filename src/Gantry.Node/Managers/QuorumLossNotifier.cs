using Gantry.Model.Conditions;
using Gantry.Model.Notifications;

namespace Gantry.Nodes.Managers;

/// <summary>Tells the channels that this manager has lost its leader, and that it has one again.</summary>
internal sealed class QuorumLossNotifier(NodeContext node, RequestRouter router)
    : DirectNotifier(node, router, "quorum-alerts")
{
    protected override Alert Alert =>
        new(
            ConditionType.QuorumLost,
            Node.Settings.Name,
            $"Manager {Node.Settings.Name} has no leader",
            "It cannot reach a majority of the managers. Containers keep running, but failed ones may not be replaced.",
            "Start or reconnect the other managers. If they are lost for good, run 'gantry cluster recover' on this one."
        );

    protected override bool IsOver => Router.HasLeader;

    protected override bool Detect() => Router.Follower?.Silence > Grace;
}
