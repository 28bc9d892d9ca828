using Gantry.Manager.Changes;
using Gantry.Model.Deployments;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Features.Apps.Services;

/// <summary>Removes one service; the next deploy of a file that names it brings it back. A generated stack goes with it.</summary>
internal sealed class RemoveServiceOperation(ControlOperationExecutor executor)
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
            if (
                service.OneOffOf is null
                && context.Tx.State.FindStack(service.Stack) is { Origin: not StackOrigin.Compose } own
            )
                return context.RemoveStack(own, volumes: false);
            context.Tx.Put(service with { IsRemoved = true, UpdatedAt = context.Now });
            return context.RecordChange(
                service,
                DeploymentTrigger.Remove,
                EventType.ServiceRemoving,
                $"removed {service.FullName}"
            );
        });
}
