using Gantry.Manager.Orchestration.Reconcile;
using Gantry.Manager.Orchestration.Schedule;
using Gantry.Manager.Orchestration.Volumes;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;

namespace Gantry.Manager.Orchestration.Planning;

/// <summary>Finds what cannot leave a node by itself if the node is drained. Pure.</summary>
internal static class DrainPlanBuilder
{
    public static DrainPlan Build(Snapshot state, Node node, DateTimeOffset now) =>
        new(FindVolumes(state, node, now), FindTasks(state, node, now));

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

    /// <returns>The full name of a service whose <see cref="DisruptionBudget"/> would keep a drain from ending; null if none would.</returns>
    public static string? FindBlockingService(Snapshot state, Node node, DateTimeOffset now) =>
        (
            from task in state.GetTasksOnNode(node.Id)
            where task is { IsInService: true, Slot: > 0, HostTask: null, Run: null }
            group task by task.ServiceId into tasks
            let service = state.Find(tasks.Key)
            where
                service is not null
                && state.Nodes.Any(other => other.Id != node.Id && other.Availability != NodeAvailability.Drain)
                && tasks.Count(task => FindReason(state, task, now) is not null)
                    > DisruptionBudget.GetMaxUnavailable(service)
            select service.FullName
        ).FirstOrDefault();

    /// <returns>A sentence about a task that would stop first, and whose replacement would wait for a dependency; null if there is none.</returns>
    public static string? DescribeWaitingReplacement(Snapshot state, Node node) =>
        (
            from task in state.GetTasksOnNode(node.Id)
            where task is { IsInService: true, Slot: > 0, Run: null }
            let service = state.Find(task.ServiceId)
            where service is not null && !StartFirstPolicy.IsSafe(service)
            let reason = ServiceStartPrerequisiteCheck.FindUnmetDependency(state, service)
            where reason is not null
            select $"The replacement of {task.Name} would be {reason}."
        ).FirstOrDefault();

    private static string DescribeNoTarget(Snapshot state, Node node, VolumeMovePlan plan) =>
        $"No other node can take it. {state.Nodes.Where(n => n.Id != node.Id).OrderByDescending(n => n.TakesTasks).Select(plan.FindProblem).FirstOrDefault()}".TrimEnd();

    private static List<string> FindTasks(Snapshot state, Node node, DateTimeOffset now) =>
        [
            .. from task in state.GetTasksOnNode(node.Id)
            where task is { IsLive: true, Slot: > 0, HostTask: null } && !state.GetUses(task).Any()
            where
                state.Find(task.ServiceId) is not { } service
                || !SidecarVolumes.FindHomes(state, service, task.Slot).Any()
            group task by task.ServiceId into tasks
            let first = tasks.First()
            let reason = FindReason(state, first, now)
            where reason is not null
            orderby first.Name
            select $"No other node can run {first.Stack}_{first.Service} ({reason}).",
        ];

    // A service that must run beside another one can follow it.
    private static string? FindReason(Snapshot state, ServiceTask task, DateTimeOffset now)
    {
        var rejections = PendingTaskScheduler
            .RankNodes(state, task, now)
            ?.Refusals.Where(r => r.NodeId != task.NodeId && r.Filter != Schedule.Filters.NodeFilterKind.Affinity)
            .ToList()
            ?? [];
        return state.Nodes.Any(n => n.Id != task.NodeId && !rejections.Exists(r => r.NodeId == n.Id)) ? null
            : rejections.Count > 0 ? rejections[0].ToString()
            : "the cluster has one node";
    }
}
