using Gantry.Manager.Control;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Model.Tasks;

namespace Gantry.Manager.Api.Views;

/// <summary>Converts a service to its API representation. Pure.</summary>
internal static class ServiceItemMapper
{
    public static ServiceItem Of(Snapshot state, Service service)
    {
        var count = ReplicaCounts.Of(state, service);
        var spec = service.Spec;
        return new ServiceItem(
            service.Id,
            service.Stack,
            service.Name,
            service.FullName,
            StateOf(state, service, count),
            spec.Mode,
            spec.Container.Image,
            count.Wanted,
            count.Running,
            count.InService,
            service.Revision,
            PortsOf(service, spec),
            [.. ServiceOverrideFormatter.Of(service)],
            BlockedOf(state, service, count),
            service.CreatedAt,
            service.UpdatedAt,
            spec);
    }

    public static string StateOf(Snapshot state, Service service, ReplicaCounts count)
    {
        if (service.IsRemoved)
            return "removing";
        if (service.IsStopped)
            return "stopped";
        if (NewestChange(state, service) is { State: DeploymentState.Running })
            return "updating";
        if (service.Spec.Mode.IsJob)
            return JobItemMapper.StateOf(state, service);
        if (count is { Wanted: 0, Completed: > 0 })
            return "complete";
        if (count.CrashLooping > 0)
            return ServiceTask.CrashLoop;
        return count.InService >= count.Wanted && !service.IsHalted && ConflictingPortDetector.ReasonOf(state, service) is null ? "running" : "degraded";
    }

    public static IReadOnlyList<string> PortsOf(Service service, ServiceSpec spec)
    {
        if (spec.Ports.Count == 0 && spec.Container.HostPorts.Count == 0)
            return [];

        // As docker shows them: a file's range may have thousands.
        List<(PublishedPort First, PublishedPort Last)> ranges = [];
        foreach (var port in spec.Ports.Select(service.Numbered).Concat(spec.Container.HostPorts))
        {
            if (ranges is [.., var (first, last)] && last.Published > 0 && port == last with { Published = last.Published + 1, Target = last.Target + 1 })
                ranges[^1] = (first, port);
            else
                ranges.Add((port, port));
        }

        return [.. ranges.Select(r => r.First == r.Last ? r.First.ToString() : RangeText(r.First, r.Last))];
    }

    private static string RangeText(PublishedPort first, PublishedPort last) =>
        $"{(first.HostIp is null ? "" : first.HostIp + ":")}{first.Published}-{last.Published}->{first.Target}-{last.Target}/{first.Protocol}";

    private static Deployment? NewestChange(Snapshot state, Service service) =>
        state.DeploymentsOf(service.Stack).LastOrDefault(d => d.Service is null || d.Service == service.Name);

    private static string? BlockedOf(Snapshot state, Service service, ReplicaCounts count)
    {
        if (service.IsHalted)
            return service.HaltReason;
        if (count.InService >= count.Wanted)
            return ConflictingPortDetector.ReasonOf(state, service);
        var progress = NewestChange(state, service)?.Services.FirstOrDefault(p => p.Service == service.Name);
        if (progress?.Blocked is { } blocked)
            return blocked;
        var stuck = state.TasksOf(service.Id).FirstOrDefault(t => t.WantsNode);
        return stuck is null ? null : $"{stuck.Name}: {TaskItemMapper.GetStatus(stuck).Message}";
    }
}

/// <summary>How many tasks a service should have, and how many it has. A slot that several tasks hold counts once.</summary>
/// <param name="Wanted">Without completed slots.</param>
/// <param name="Running">Without lost tasks: another one is to run in their slot.</param>
/// <param name="Completed">Slots whose task finished successfully.</param>
/// <param name="CrashLooping">Tasks that restart again and again.</param>
internal readonly record struct ReplicaCounts(int Wanted, int Running, int InService, int Completed, int CrashLooping)
{
    public static ReplicaCounts Of(Snapshot state, Service service)
    {
        var crashLooping = 0;
        var isJob = service.Spec.Restart.Condition is RestartCondition.None or RestartCondition.OnFailure;
        var running = new HashSet<(int, NodeId?)>();
        var inService = new HashSet<(int, NodeId?)>();
        var live = new HashSet<(int, NodeId?)>();
        var complete = new HashSet<(int, NodeId?)>();
        foreach (var task in state.TasksOf(service.Id))
        {
            var slot = (task.Slot, task.Slot > 0 ? null : task.NodeId);
            if (task is { State: TaskState.Running, IsLost: false })
                running.Add(slot);
            if (task.IsInService)
                inService.Add(slot);
            if (task.IsLive)
            {
                live.Add(slot);
                crashLooping += task.IsCrashLooping ? 1 : 0;
            }
            else if (isJob && task.HasCompleted && task.Revision == service.Revision)
            {
                complete.Add(slot);
            }
        }

        complete.ExceptWith(live);
        return new ReplicaCounts(WantedOf(service, live.Count, complete.Count), running.Count, inService.Count, complete.Count, crashLooping);
    }

    private static int WantedOf(Service service, int live, int complete)
    {
        if (service.IsStopped || service.IsRemoved)
            return 0;
        return service.Spec.Mode != ServiceMode.Replicated ? live : Math.Max(0, service.WantedReplicas - complete);
    }
}
