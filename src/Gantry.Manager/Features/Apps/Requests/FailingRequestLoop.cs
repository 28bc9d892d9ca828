using Gantry.Manager.Leadership;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Orchestration.Usage;
using Gantry.Store;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Apps.Requests;

/// <summary>The only writer of <see cref="Service.FailingRequests"/>.</summary>
internal sealed class FailingRequestLoop(
    StateStore store,
    NodeResourceUsageCache usages,
    TimeProvider time,
    ILogger<FailingRequestLoop> log
) : SnapshotLoop(store, time, log)
{
    protected override TimeSpan MinInterval => ResourceUsageSeries.SampleInterval;

    protected override async Task<TimeSpan?> ReconcileAsync(Snapshot state, CancellationToken ct)
    {
        var now = Time.GetUtcNow();
        var services = state
            .Services.Where(service => service is { FileSpec.Ingress.Count: > 0 } or { FailingRequests: not null })
            .ToList();
        foreach (var service in services)
        {
            if (Decide(state, service, now) is var next && next != service.FailingRequests)
                await Store.UpdateAsync(tx => Put(tx, service.Id, next, now), ct);
        }

        return services.Count > 0 ? TimeSpan.Zero : null;
    }

    // The errors began at some time during the sample, which may be minutes long.
    private static string DescribeRelease(Snapshot state, string stack, RequestSample first)
    {
        var last = state
            .GetDeployments(stack)
            .LastOrDefault(deployment =>
                deployment.FromRevision != deployment.ToRevision && deployment.CreatedAt <= first.At + first.Length
            );
        if (last is null)
            return "";
        var minutes = (first.At - last.CreatedAt).TotalMinutes;
        var when = minutes < 1 ? "just before" : $"{minutes:0} min earlier";
        return $" The last release before the errors was deployment {last.Id.Value.Shown} by {last.CreatedBy}, {when}{(last.Message is null ? "." : $": {last.Message}")}";
    }

    private static void Put(Transaction tx, ServiceId id, FailingRequests? failing, DateTimeOffset now)
    {
        if (tx.State.Find(id) is not { } service)
            return;
        tx.Put(service with { FailingRequests = failing });
        ClusterEvent change = failing is null
            ? new(now, EventType.ServiceRequestsRecovered, $"Requests to {service.FullName} no longer fail.")
            : new(now, EventType.ServiceRequestsFailing, $"{service.FullName}: {failing.Message}");
        tx.AddEvent(change with { Stack = service.Stack, Service = service.Name });
    }

    private FailingRequests? Decide(Snapshot state, Service service, DateTimeOffset now)
    {
        if (service is { FileSpec.Ingress.Count: 0 } or { WantedReplicas: 0 })
            return null;
        var samples = usages.History.FindRequests(service.Id, FailingRequestRules.MaxWindow) ?? [];
        if (service.FailingRequests is { } failing)
            return FailingRequestRules.HasRecovered(samples) ? null : failing;

        // The time without a ready task has a condition of its own.
        var readySince = state.GetTasks(service.Id).Where(task => task.IsInService).Min(task => task.InServiceSince);
        samples.RemoveAll(sample => !(sample.At > readySince));
        return FailingRequestRules.FindFailures(samples) is { } count
            ? new(
                now,
                $"{count} through the ingress got status 500 or above.{DescribeRelease(state, service.Stack, FailingRequestRules.FindStart(samples))}"
            )
            : null;
    }
}
