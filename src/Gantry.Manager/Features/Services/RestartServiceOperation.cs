using Gantry.Manager.Changes;
using Gantry.Manager.State;
using Gantry.Model.Deployments;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Wire;

namespace Gantry.Manager.Features.Services;

/// <summary>Replaces the containers of a service with new ones of the same spec, one slot after the other.</summary>
internal sealed class RestartServiceOperation(ControlOperationExecutor executor)
{
    public ValueTask<StackChangeReport> RunAsync(
        ServiceId id,
        ServiceEtagPrecondition condition,
        RequestContext call,
        CancellationToken ct
    ) => executor.RunAsync(context => Apply(context, id, condition), call, ct);

    internal static StackChangeOutcome Apply(ChangeContext context, ServiceId id, ServiceEtagPrecondition condition) =>
        context.ChangeService(id, condition, service =>
        {
            if (service.IsStopped)
                return new StackChangeOutcome.Rejected(
                    $"Service '{service.FullName}' is stopped. Start it with 'gantry stack start {service.Stack}'."
                );

            var next = service with
            {
                Generation = context.Tx.State.GetNextGeneration(service),
                Rollback = HasUndoneChange(context.Tx.State, service) ? service.Rollback : null,
                HaltedRevision = null,
                HaltReason = null,
                UpdatedAt = context.Now,
            };
            context.Tx.PutRevised(next, context.Now);
            return context.RecordChange(
                service,
                DeploymentTrigger.Restart,
                EventType.ServiceRestarted,
                $"restarted {service.FullName}"
            );
        });

    // A restart tries an earlier restart again, but not a release that was rolled back.
    private static bool HasUndoneChange(Snapshot state, Service service)
    {
        if (service.Rollback is not { IsOfStack: false } rollback)
            return true;
        var hash = CanonicalJson.ComputeHash(service.Container);
        var undone = state.GetRevisions(service.Id).Where(revision => revision.Number > rollback.ToRevision).ToList();
        return undone is []
            || undone.Exists(revision =>
                CanonicalJson.ComputeHash(revision.Container with { Generation = service.Generation }) != hash
            );
    }
}
