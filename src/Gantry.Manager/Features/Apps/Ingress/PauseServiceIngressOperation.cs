using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Ingress;

/// <summary>Pauses or resumes external requests to a service. Safe to repeat.</summary>
internal sealed class PauseServiceIngressOperation(StateStore store, TimeProvider time)
{
    public ValueTask<Service> RunAsync(
        ServiceId id,
        bool isPaused,
        ServiceEtagPrecondition condition,
        RequestContext call,
        CancellationToken ct
    ) => store.UpdateAsync(tx => Apply(tx, id, isPaused, condition, call.Actor), call.IsDryRun, ct);

    private Service Apply(Transaction tx, ServiceId id, bool isPaused, ServiceEtagPrecondition condition, Actor actor)
    {
        if (tx.State.Find(id) is not { IsRemoved: false } service)
            throw ApiProblemFactory.CreateNotFound($"Service '{id}' was removed.");
        if (condition.Check(tx.State, service) is { } conflict)
            throw ApiProblemFactory.CreatePreconditionFailed(conflict);
        if (service.Spec.Ingress.Count == 0)
            throw ApiProblemFactory.CreateRefused(
                $"Service '{service.FullName}' has no routes. Add x-gantry.ingress to the service in the compose file."
            );
        if (service.IsIngressPaused == isPaused)
            return service;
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
        return next;
    }
}
