using Gantry.Model.Api;
using Gantry.Model.Conditions;
using Gantry.Model.Services;
using Gantry.Orchestration.Planning.Rebalancing;
using Gantry.Orchestration.Schedule;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Planning.Conditions;

/// <summary>Finds the services that run, but on nodes that may harm them. These conditions do not degrade a service. Pure.</summary>
internal static class PlacementConditions
{
    public static IEnumerable<Condition> Derive(Snapshot state, DateTimeOffset now) =>
        state
            .Services.SelectMany(service => Derive(state, service, now))
            .OrderBy(condition => condition.Subject, StringComparer.Ordinal);

    public static IEnumerable<Condition> Derive(Snapshot state, Service service, DateTimeOffset now) =>
        new[]
        {
            FindSingleNode(state, service, now),
            FindUnsharedTmpfs(state, service),
            FindMovableReplicas(state, service),
        }.OfType<Condition>();

    private static Condition? FindMovableReplicas(Snapshot state, Service service)
    {
        if (service.WantedReplicas <= 1 || !state.Nodes.Skip(1).Any())
            return null;
        var paths = string.Join(
            ", ",
            HostFolderRules.ListMovable(state, service).Select(folder => folder.Path).Distinct()
        );
        if (paths.Length == 0)
            return null;

        var message = $"If a node is lost or drained, its replicas move without their data in {paths}.";
        return ServiceConditions.Create(
            service,
            ConditionType.FolderUnprotected,
            ConditionReason.NotDeclared,
            message,
            since: null
        ) with
        {
            Fix =
                $"To keep each replica with its folder, list it in x-gantry.local_folders. {HostFolderMessages.HowToShare} Then run: gantry up",
        };
    }

    // The service would lose all replicas with one node, although a rebalance could spread them.
    private static Condition? FindSingleNode(Snapshot state, Service service, DateTimeOffset now)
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

    // Only the user knows whether the services need the same files, as they do for a socket.
    private static Condition? FindUnsharedTmpfs(Snapshot state, Service service)
    {
        if (service.Container.Mounts.Count == 0)
            return null;
        if (PlacementGroup.Find(state, service) is not { } group || !group.IsFollower(service))
            return null;
        var apart = state
            .GetTasks(service.Id)
            .FirstOrDefault(task => task.IsInService && GroupPlacementRules.IsApart(state, group, service, task));
        if (apart is null)
            return null;
        return new Condition(
            Condition.OfService,
            service.FullName,
            ConditionType.TmpfsNotShared,
            ConditionReason.Unschedulable,
            $"{apart.Name} runs on another node than {service.Stack}_{group.Leader.Name}, so they have different files in their tmpfs volume.",
            "Let them run on the same nodes. If they share no files, give each its own tmpfs mount."
        )
        {
            Stack = service.Stack,
            Since = apart.InServiceSince,
        };
    }
}
