using Gantry.Manager.Changes;
using Gantry.Manager.State;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Services;

namespace Gantry.Manager.Features.Ingress;

/// <summary>Pauses or resumes external requests to a service. Safe to repeat.</summary>
internal sealed class PauseServiceIngressOperation(StateStore store, TimeProvider time)
{
    public ValueTask<ObjectChangeOutcome<Service>> RunAsync(
        ServiceId id,
        bool isPaused,
        ServiceEtagPrecondition condition,
        Actor actor,
        bool dryRun,
        CancellationToken ct
    ) => store.UpdateAsync(tx => Apply(tx, id, isPaused, condition, actor), dryRun, ct);

    private ObjectChangeOutcome<Service> Apply(
        Transaction tx,
        ServiceId id,
        bool isPaused,
        ServiceEtagPrecondition condition,
        Actor actor
    )
    {
        if (tx.State.Find(id) is not { IsRemoved: false } service)
            return new ObjectChangeOutcome<Service>.NotFound($"Service '{id}' was removed.");
        if (condition.Check(tx.State, service) is { } conflict)
            return new ObjectChangeOutcome<Service>.PreconditionFailed(conflict);
        if (service.Spec.Ingress.Count == 0)
            return new ObjectChangeOutcome<Service>.Rejected(
                $"Service '{service.FullName}' has no routes. Add x-gantry.ingress to the service in the compose file."
            );
        if (service.IsIngressPaused == isPaused)
            return new ObjectChangeOutcome<Service>.Succeeded(service);
        var next = service with { IsIngressPaused = isPaused };
        tx.Put(next);
        tx.AddEvent(
            actor.CreateEvent(
                time.GetUtcNow(),
                isPaused ? EventType.IngressPaused : EventType.IngressResumed,
                $"{actor} {(isPaused ? "paused" : "resumed")} requests to {service.FullName}."
            ) with
            {
                Stack = service.Stack,
                Service = service.Name,
            }
        );
        return new ObjectChangeOutcome<Service>.Succeeded(next);
    }
}
