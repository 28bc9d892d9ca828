using Gantry.Model.Api;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Orchestration.Reconcile;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Planning;

/// <summary>Finds what cannot leave a node by itself if the node is drained. Pure.</summary>
internal static class DrainPlanBuilder
{
    public static DrainPlan Build(Snapshot state, Node node, DateTimeOffset now)
    {
        var volumes = FindVolumes(state, node, now);
        var withData = volumes.SelectMany(volume => volume.Services).ToHashSet();
        List<string> tasks = [];
        var outcome = DrainOutcome.Simulate(state, node, isForced: true, now);
        foreach (var task in outcome.Unreplaced.DistinctBy(task => task.Task.ServiceId))
        {
            var service = $"{task.Task.Stack}_{task.Task.Service}";
            if (task.Obstacle == ReplacementObstacle.Placement && !withData.Contains(service))
                tasks.Add($"No other node can run {service} ({task.Reason}).");
        }

        var obstacle = FindOtherObstacle(state, node, volumes, now);
        var stopsServices = volumes.Count > 0 || obstacle is not null || outcome.Stopped.Count > 0;
        return new DrainPlan(volumes, tasks)
        {
            OtherObstacle = obstacle,
            Outage =
                outcome.Stopped.Count == 0
                    ? null
                    : $"Draining {node.Name} stops {string.Join(", ", outcome.Stopped)} until the node is uncordoned.",
            // On a node that is down, the services have stopped anyway.
            NeedsForce =
                stopsServices && node is { Availability: not NodeAvailability.Drain, State: not NodeState.Down },
        };
    }

    /// <inheritdoc cref="DrainPlan.OtherObstacle"/>
    private static string? FindOtherObstacle(
        Snapshot state,
        Node node,
        List<DrainPlanVolume> volumes,
        DateTimeOffset now
    )
    {
        if (HostFolderRules.FindPinned(state, node.Id).FirstOrDefault() is ({ } service, { } folder))
            return HostFolderMessages.DescribePin(state, service, folder);

        // Replacements would wait for the services of those volumes, which can be moved.
        if (volumes.Count > 0)
            return null;
        return DrainOutcome.Simulate(state, node, isForced: false, now).DescribeWaitingReplacement();
    }

    /// <summary>Returns the volumes on the node without which services cannot run elsewhere.</summary>
    public static List<DrainPlanVolume> FindVolumes(Snapshot state, Node node, DateTimeOffset now) =>
        [
            .. from service in state.Services
            where service is { OneOffOf: null, FileSpec.Mode.IsGlobal: false, WantedReplicas: > 0 }
            from use in state.GetUses(service)
            where use.FindHome(null)?.Node == node.Id
            group use by use.Volume.Name into uses
            orderby uses.Key
            let plan = new VolumeMovePlan(state, uses.First().Volume, node.Id, now)
            let problem = plan.FindProblem()
            let target = uses.First().Volume.Move is { IsActive: true } move && move.From == node.Id
                ? state.Find(move.To)
            : problem is null ? plan.FindBestTarget()
            : null
            select new DrainPlanVolume(
                uses.Key,
                [.. uses.Select(use => use.Service.FullName).Distinct().Order(StringComparer.Ordinal)],
                target?.Name,
                target is null ? problem ?? DescribeNoTarget(state, node, plan) : null
            )
            {
                MovesWith = plan.Volumes.ConvertAll(volume => volume.Name),
            },
        ];

    private static string DescribeNoTarget(Snapshot state, Node node, VolumeMovePlan plan) =>
        $"No other node can take it. {state.Nodes.Where(n => n.Id != node.Id).OrderByDescending(n => n.TakesTasks).Select(plan.FindProblem).FirstOrDefault()}".TrimEnd();
}
