using Gantry.Manager.Changes;
using Gantry.Model.Deployments;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Orchestration.Dangers;
using Gantry.Orchestration.Queries;

namespace Gantry.Manager.Features.Apps.Services;

/// <summary>Changes the number of replicas until the next deploy.</summary>
internal sealed class ScaleServiceOperation(ControlOperationExecutor executor)
{
    public ValueTask<StackChangeReport> RunAsync(
        ServiceId id,
        int replicas,
        ServiceEtagPrecondition condition,
        RequestContext call,
        CancellationToken ct
    ) => executor.RunAsync(context => Apply(context, id, replicas, condition), call, ct);

    internal static StackChangeOutcome Apply(
        ChangeContext context,
        ServiceId id,
        int replicas,
        ServiceEtagPrecondition condition
    ) => context.ChangeService(id, condition, service =>
        {
            if (Validate(service, replicas) is { } reason)
                return new StackChangeOutcome.Rejected(reason);
            var overrides = service.Overrides with { Replicas = service.GetReplicaOverride(replicas) };
            if (
                service.Spec.Replicas == replicas
                && (service.FileSpec.Autoscale is null || service.Overrides.Replicas is not null)
            )
                return context.ReportUnchanged(
                    service.Stack,
                    service.Name,
                    $"Service '{service.FullName}' already has {replicas} replicas."
                );

            var scaled = context.Tx.PutRevised(
                service with
                {
                    Overrides = overrides,
                    UpdatedAt = context.Now,
                },
                context.Now
            );
            context.ScaleSidecars(scaled);
            return context.RecordChange(
                service,
                DeploymentTrigger.Scale,
                EventType.ServiceScaled,
                $"scaled {service.FullName} from {service.Spec.Replicas} to {replicas}",
                replicas
            ) with
            {
                Warnings =
                [
                    .. SecondWriterFinder.DescribeReplicas(
                        DeclaredStack.Read(context.Tx.State, service.Stack),
                        service.Name
                    ),
                    .. scaled.FileSpec.Autoscale is null
                        ? []
                        : (string[])[$"Autoscaling of {service.FullName} is paused until the next deploy."],
                ],
            };
        });

    internal static string? Validate(Service service, int replicas)
    {
        if (service.Spec.Container.SidecarOf is { } host)
            return $"Service '{service.FullName}' shares namespaces or volumes with '{host}', so both always have the same number of replicas. Scale the other service instead: gantry service scale {service.Stack}_{host}={replicas}";
        if (service.Spec.Mode.IsGlobal)
            return $"Service '{service.FullName}' is global: it runs once on every suitable node and cannot be scaled.";
        return replicas is < 0 or > ServiceSpec.MaxReplicas
            ? $"Service '{service.FullName}' cannot have {replicas} replicas: use 0 to {ServiceSpec.MaxReplicas}."
            : null;
    }
}
