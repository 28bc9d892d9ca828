using System.Globalization;
using Gantry.Model.Api;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Usage;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Features.Apps.Autoscaling;

/// <summary>The load of a service, by the target of its policy that needs the most replicas.</summary>
/// <param name="Replicas">How many replicas would each be exactly at the target, for example 2.4.</param>
/// <param name="Description">The measured total and the target, for display.</param>
/// <param name="IsComplete">False if a replica or a node was not measured, so that the real load may be higher.</param>
internal sealed record ServiceLoad(double Replicas, string Description, bool IsComplete)
{
    /// <summary>Usage is an average over ten seconds, and the last report is up to ten seconds old.</summary>
    private static readonly TimeSpan MaxSampleAge = TimeSpan.FromSeconds(20);

    public static ServiceLoad Measure(
        Snapshot state,
        Service service,
        AutoscalePolicy policy,
        NodeResourceUsageCache usages,
        DateTimeOffset now
    )
    {
        var tasks = state.GetTasks(service.Id).Where(task => task.IsLive).ToList();
        var readyBefore = now - MaxSampleAge - (policy.WarmUp ?? AutoscalePolicy.DefaultWarmUp);
        var measured = GetUsages(
            state,
            tasks.Where(task => task.IsInService && task.InServiceSince <= readyBefore),
            usages
        );

        // A replica that found no node has no load, and must not keep the service from scaling down.
        var isComplete = measured.Count > 0 && measured.Count == tasks.Count(task => task.NodeId is not null);
        measured.AddRange(GetUsages(state, state.GetTasks(service.Id).Where(MayBeOverloaded), usages));
        List<ServiceLoad> loads = [];
        if (policy.CpuNanos > 0)
        {
            var (cores, target) = (measured.Sum(usage => usage.CpuShare), policy.CpuNanos / 1e9);
            loads.Add(new(cores / target, Describe($"{cores:0.00} cores", $"{target:0.###}"), isComplete));
        }

        if (policy.MemoryBytes > 0)
        {
            var (bytes, target) = (measured.Sum(usage => usage.MemoryBytes), policy.MemoryBytes);
            var description = Describe($"{ByteSizeFormatter.Format(bytes)}", $"{ByteSizeFormatter.Format(target)}");
            loads.Add(new((double)bytes / target, description, isComplete));
        }

        if (policy.RequestsPerSecond > 0)
            loads.Add(MeasureRequests(state, service, policy.RequestsPerSecond, usages));
        return loads.MaxBy(load => load.Replicas)! with { IsComplete = loads.TrueForAll(load => load.IsComplete) };
    }

    private static ServiceLoad MeasureRequests(
        Snapshot state,
        Service service,
        int target,
        NodeResourceUsageCache usages
    )
    {
        var rates = state
            .Nodes.Where(node => node is { HasNoWorker: false, State: not NodeState.Down })
            .Select(node => node.State == NodeState.Ready ? usages.Ingress.FindRate(node.Id, service.FullName) : null)
            .ToList();
        var total = rates.Sum() ?? 0;
        return new(total / target, Describe($"{total:0.#} requests per second", $"{target}"), !rates.Contains(null));
    }

    // An overloaded replica can fail its health check before its warm-up ends, and so can each replacement.
    private static bool MayBeOverloaded(ServiceTask task) =>
        task is { IsInService: false, InServiceSince: not null } && task.Observed.FailedItsCheck;

    private static List<TaskCgroupUsage> GetUsages(
        Snapshot state,
        IEnumerable<ServiceTask> tasks,
        NodeResourceUsageCache usages
    ) =>
        [
            .. from task in tasks
            from usage in task.NodeId is { } node && state.Find(node) is { State: NodeState.Ready }
                ? usages.GetTaskUsage(node)
                : []
            where usage.Id == task.Id
            select usage,
        ];

    private static string Describe(FormattableString total, FormattableString target) =>
        $"its load is {total.ToString(CultureInfo.InvariantCulture)} in total, and the target is {target.ToString(CultureInfo.InvariantCulture)} for each replica";
}
