using Gantry.Manager.Changes;
using Gantry.Model.Deployments;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Orchestration.Queries;

namespace Gantry.Manager.Features.Apps.Services;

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
                return new StackChangeOutcome.Rejected($"Service '{service.FullName}' is stopped.")
                {
                    NextStep = NextSteps.StartStack(service.Stack),
                };

            var next = context.Tx.State.WithNewContainers(service) with
            {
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
}
