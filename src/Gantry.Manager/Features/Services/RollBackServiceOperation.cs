using Gantry.Manager.Operations;
using Gantry.Manager.State;
using Gantry.Model.Deployments;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Services;

namespace Gantry.Manager.Features.Services;

/// <summary>Returns the containers of a service to the last revision that worked, until the next deploy.</summary>
internal sealed class RollBackServiceOperation(ControlOperationExecutor executor)
{
    public ValueTask<StackChangeReport> RunAsync(
        ServiceId id,
        ServiceEtagPrecondition condition,
        Caller caller,
        bool dryRun,
        CancellationToken ct
    ) => executor.RunAsync(context => Apply(context, id, condition, caller), caller.Actor, dryRun, ct);

    internal static StackChangeOutcome Apply(
        ChangeContext context,
        ServiceId id,
        ServiceEtagPrecondition condition,
        Caller caller
    ) => context.ChangeService(id, condition, service =>
        {
            if (context.Tx.FindLastWorkingRevision(service) is not { } earlier)
                return new StackChangeOutcome.Rejected(
                    $"Service '{service.FullName}' has no earlier working version to roll back to. To roll back the whole stack: gantry stack rollback {service.Stack} REVISION"
                );
            if (FindLeftVolume(service.Container, earlier.Container) is { } mount)
                return new StackChangeOutcome.Rejected(
                    $"The earlier version of {service.FullName} does not get {mount.ProjectPath} from volume {mount.Source}, which may have data. Roll back the whole stack instead: gantry stack rollback {service.Stack}"
                );

            var privileges = StackHostPrivilegeDetector
                .Detect(context.Tx.State, service.Stack, service.Name, earlier.Container)
                .Concat(StackHostPrivilegeDetector.InspectCreation(context.Tx.State, service.Name, earlier.Container));
            if (caller.CheckHostAccess(privileges) is { } forbidden)
                return forbidden;
            context.Tx.RollBack(
                service,
                earlier,
                $"{context.Actor} requested the rollback.",
                context.Now,
                isRequested: true
            );
            return context.RecordChange(
                service,
                DeploymentTrigger.Rollback,
                EventType.ServiceRolledBack,
                $"rolled {service.FullName} back to its version {earlier.Number}"
            );
        });

    // Other services may share the volume, and only its node knows whether it has data.
    private static Mount? FindLeftVolume(ContainerSpec current, ContainerSpec earlier) =>
        current.Mounts.FirstOrDefault(mount => mount.IsProjectVolume() && !earlier.MountsVolume(mount.Source!));
}
