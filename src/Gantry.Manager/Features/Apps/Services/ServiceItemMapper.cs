using Gantry.Manager.Changes;
using Gantry.Manager.Features.Apps.Jobs;
using Gantry.Manager.Features.Apps.Tasks;
using Gantry.Model.Api;
using Gantry.Model.Conditions;
using Gantry.Model.Deployments;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Planning.Conditions;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Services;

/// <summary>Converts a service to its API representation. Pure.</summary>
internal static class ServiceItemMapper
{
    public static ServiceItem ToItem(Snapshot state, Service service)
    {
        var count = ReplicaCounts.FromService(state, service);
        var spec = service.Spec;
        var conditions = ServiceConditions.Derive(state, service, count);
        var worst = conditions.Find(ServiceConditions.IsDegrading);
        return new ServiceItem(
            service.Id,
            service.Stack,
            service.Name,
            service.FullName,
            GetState(state, service, count, worst),
            spec.Mode,
            spec.Container.Image,
            count.Wanted,
            count.Running,
            count.InService,
            service.Revision,
            PublishedPortFormatter.Format(service, spec),
            [.. ServiceOverrideFormatter.Format(service)],
            GetBlockedReason(state, service, count, worst),
            service.CreatedAt,
            service.UpdatedAt,
            spec
        )
        {
            Conditions = conditions,
        };
    }

    private static string GetState(Snapshot state, Service service, ReplicaCounts count, Condition? worst)
    {
        if (service.IsRemoved)
            return "removing";
        if (service.IsStopped)
            return "stopped";
        if (FindLatestDeployment(state, service) is { State: DeploymentState.Running, LiveAt: null })
            return "updating";
        if (service.Spec.Mode.IsJob)
            return JobItemMapper.GetState(state, service);
        if (count is { Wanted: 0, Completed: > 0 })
            return "complete";
        if (count.CrashLooping > 0)
            return ServiceTask.CrashLoop;
        return worst is null ? "running" : "degraded";
    }

    private static Deployment? FindLatestDeployment(Snapshot state, Service service) =>
        state.GetDeployments(service.Stack).LastOrDefault(d => d.Service is null || d.Service == service.Name);

    private static string? GetBlockedReason(Snapshot state, Service service, ReplicaCounts count, Condition? worst)
    {
        if (service.IsHalted || count.InService >= count.Wanted)
            return worst?.Message ?? service.FindAutoscaleProblem();

        // While a deployment runs, tasks that are not ready yet are no obstacle.
        var deployment = FindLatestDeployment(state, service);
        var isExpected =
            deployment is { State: DeploymentState.Running } && worst is { Reason: ConditionReason.TasksNotReady };
        return deployment?.Services.FirstOrDefault(p => p.Service == service.Name)?.Blocked
            ?? (isExpected ? null : worst?.Message);
    }
}
