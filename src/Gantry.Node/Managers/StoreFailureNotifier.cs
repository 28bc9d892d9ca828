using Gantry.Model.Conditions;
using Gantry.Model.Notifications;
using Gantry.Nodes.Workers;
using Gantry.Orchestration.Planning.Conditions;

namespace Gantry.Nodes.Managers;

/// <summary>Tells the channels that the leader cannot save changes, usually for a full disk, and that it can again.</summary>
internal sealed class StoreFailureNotifier(NodeContext node, RequestRouter router)
    : DirectNotifier(node, router, "store-alerts")
{
    private string? _problem;
    private long _changedAt = node.Time.GetTimestamp();

    protected override Alert Alert =>
        new(
            ConditionType.StoreUnwritable,
            Node.Settings.Name,
            $"Manager {Node.Settings.Name} cannot save changes",
            $"No task is replaced, and no other problem is reported. {_problem}".TrimEnd(),
            ClusterConditions.StoreFix
        );

    protected override bool IsOver => _problem is null && IsSteady && Router.HasLeader;

    private bool IsSteady => Node.Time.GetElapsedTime(_changedAt) >= Grace;

    protected override bool Detect()
    {
        var store = Router.Term?.Store;
        var problem = ServerSelfChecks.FindStoreProblem(store, Node.DataDirectory);
        if ((problem is null) != (_problem is null))
            _changedAt = Node.Time.GetTimestamp();
        _problem = problem;

        // The leader reports the problems of followers.
        return problem is not null && IsSteady && store is not null;
    }
}
