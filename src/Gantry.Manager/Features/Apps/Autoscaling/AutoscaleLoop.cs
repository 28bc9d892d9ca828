using Gantry.Manager.Leadership;
using Gantry.Model.Deployments;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Orchestration.Usage;
using Gantry.Store;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Apps.Autoscaling;

/// <summary>
/// The only writer of <see cref="Service.AutoscaledReplicas"/> between deploys. A new leader starts the delay before a
/// step down again.
/// </summary>
internal sealed class AutoscaleLoop(
    StateStore store,
    NodeResourceUsageCache usages,
    TimeProvider time,
    ILogger<AutoscaleLoop> log
) : SnapshotLoop(store, time, log)
{
    private Dictionary<ServiceId, LowLoadPeriod?> _low = [];

    /// <summary>Measures each service once, and scales it if needed.</summary>
    internal async Task EvaluateAsync(DateTimeOffset now, CancellationToken ct)
    {
        var (state, earlier) = (Store.Current, _low);
        _low = [];
        foreach (var service in state.Services)
        {
            if (service.FileSpec.Autoscale is not { } policy || !CanScale(state, service))
                continue;
            var load = ServiceLoad.Measure(state, service, policy, usages, now);
            var decision = AutoscaleDecision.Decide(
                policy,
                service.Spec.Replicas,
                load,
                earlier.GetValueOrDefault(service.Id),
                now
            );
            _low[service.Id] = decision.Low;
            if (decision.Replicas != service.Spec.Replicas)
                await Store.UpdateAsync(tx => Scale(tx, service, decision.Replicas, load, now), ct);
        }
    }

    /// <summary>Half the interval in which nodes report their usage.</summary>
    protected override TimeSpan MinInterval => TimeSpan.FromSeconds(5);

    protected override async Task<TimeSpan?> ReconcileAsync(Snapshot state, CancellationToken ct)
    {
        await EvaluateAsync(Time.GetUtcNow(), ct);
        return state.Services.Any(service => service.FileSpec.Autoscale is not null) ? TimeSpan.Zero : null;
    }

    private static bool CanScale(Snapshot state, Service service) =>
        service is { IsStopped: false, IsRemoved: false, IsHalted: false, Rollout: null, Overrides.Replicas: null }
        && service.FindAutoscaleProblem() is null
        && !state.Settings.IsRestoring
        && !state
            .GetDeployments(service.Stack)
            .Any(d => d.State == DeploymentState.Running && (d.Service is null || d.Service == service.Name));

    private static void Scale(Transaction tx, Service measured, int replicas, ServiceLoad load, DateTimeOffset now)
    {
        if (tx.State.Find(measured.Id) != measured || !CanScale(tx.State, measured))
            return;
        tx.Put(measured with { AutoscaledReplicas = replicas });
        var message =
            $"Scaled {measured.FullName} from {measured.Spec.Replicas} to {replicas} replicas: {load.Description}.";
        tx.AddEvent(
            new ClusterEvent(now, AutoscaleEventType.Scaled, message)
            {
                Stack = measured.Stack,
                Service = measured.Name,
            }
        );
    }
}
