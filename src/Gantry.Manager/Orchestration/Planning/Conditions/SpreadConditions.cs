using Gantry.Manager.Orchestration.Planning.Rebalancing;
using Gantry.Manager.State;
using Gantry.Model.Conditions;
using Gantry.Model.Services;

namespace Gantry.Manager.Orchestration.Planning.Conditions;

/// <summary>Finds the services that would lose all replicas with one node, although a rebalance could spread them. Pure.</summary>
internal static class SpreadConditions
{
    public static IEnumerable<Condition> Derive(Snapshot state, DateTimeOffset now) =>
        state
            .Services.Select(service => Find(state, service, now))
            .OfType<Condition>()
            .OrderBy(condition => condition.Subject, StringComparer.Ordinal);

    public static Condition? Find(Snapshot state, Service service, DateTimeOffset now)
    {
        if (service.WantedReplicas < 2 || !state.Nodes.Skip(1).Any())
            return null;
        var live = state.GetTasks(service.Id).Where(task => task.IsLive).ToList();
        if (
            live.DistinctBy(task => task.NodeId).Count() != 1
            || !RebalancePlan.CanMove(state, service)
            || RebalancePlan.PlanMove(state, live[^1], now) is not { } move
        )
            return null;
        return new Condition(
            Condition.OfService,
            service.FullName,
            ConditionType.ReplicasNotSpread,
            ConditionReason.SingleNode,
            $"All {live.Count} replicas run on node {move.From.Name}, although node {move.To.Name} could run some.",
            "The next release spreads them. To do it now: gantry rebalance"
        )
        {
            Stack = service.Stack,
            Since = live.Select(task => task.InServiceSince).Append(move.To.StateSince).Max(),
        };
    }
}
