using Gantry.Manager.Features.Jobs;
using Gantry.Manager.Features.Tasks;
using Gantry.Manager.Operations;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.Model.Services;
using Gantry.Model.Tasks;

namespace Gantry.Manager.Features.Services;

/// <summary>Converts a service to its API representation. Pure.</summary>
internal static class ServiceItemMapper
{
    public static ServiceItem ToItem(Snapshot state, Service service)
    {
        var count = ReplicaCounts.FromService(state, service);
        var spec = service.Spec;
        return new ServiceItem(
            service.Id,
            service.Stack,
            service.Name,
            service.FullName,
            GetState(state, service, count),
            spec.Mode,
            spec.Container.Image,
            count.Wanted,
            count.Running,
            count.InService,
            service.Revision,
            PublishedPortFormatter.Format(service, spec),
            [.. ServiceOverrideFormatter.Format(service)],
            GetBlockedReason(state, service, count),
            service.CreatedAt,
            service.UpdatedAt,
            spec
        );
    }

    public static string GetState(Snapshot state, Service service, ReplicaCounts count)
    {
        if (service.IsRemoved)
            return "removing";
        if (service.IsStopped)
            return "stopped";
        if (FindLatestDeployment(state, service) is { State: DeploymentState.Running })
            return "updating";
        if (service.Spec.Mode.IsJob)
            return JobItemMapper.GetState(state, service);
        if (count is { Wanted: 0, Completed: > 0 })
            return "complete";
        if (count.CrashLooping > 0)
            return ServiceTask.CrashLoop;
        return
            count.InService >= count.Wanted
            && !service.IsHalted
            && ConflictingPortDetector.DescribeConflict(state, service) is null
            ? "running"
            : "degraded";
    }

    private static Deployment? FindLatestDeployment(Snapshot state, Service service) =>
        state.GetDeployments(service.Stack).LastOrDefault(d => d.Service is null || d.Service == service.Name);

    private static string? GetBlockedReason(Snapshot state, Service service, ReplicaCounts count)
    {
        if (service.IsHalted)
            return service.HaltReason;
        if (count.InService >= count.Wanted)
            return ConflictingPortDetector.DescribeConflict(state, service) ?? service.FindAutoscaleProblem();
        var progress = FindLatestDeployment(state, service)?.Services.FirstOrDefault(p => p.Service == service.Name);
        if (progress?.Blocked is { } blocked)
            return blocked;
        var stuck = state.GetTasks(service.Id).FirstOrDefault(t => t.WantsNode);
        return stuck is null ? null : $"{stuck.Name}: {TaskItemMapper.GetStatus(stuck).Message}";
    }
}
