using Gantry.Manager.Changes;
using Gantry.Model.Deployments;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Volumes;
using Gantry.Store;
using Gantry.Store.Tables;

namespace Gantry.Manager.Features.Apps.Services;

/// <summary>Undoes the last update of a service, or returns it to the last revision that worked, until the next deploy.</summary>
internal sealed class RollBackServiceOperation(ControlOperationExecutor executor)
{
    public ValueTask<StackChangeReport> RunAsync(
        ServiceId id,
        ServiceEtagPrecondition condition,
        RequestContext call,
        CancellationToken ct
    ) => executor.RunAsync(context => Apply(context, id, condition, call.Caller), call, ct);

    internal static StackChangeOutcome Apply(
        ChangeContext context,
        ServiceId id,
        ServiceEtagPrecondition condition,
        Caller caller
    ) => context.ChangeService(id, condition, service =>
        {
            if (FindTarget(context.Tx, service) is not { } earlier)
                return new StackChangeOutcome.Rejected(
                    $"Service '{service.FullName}' has no earlier working version to roll back to. The whole stack can return to an earlier revision."
                )
                {
                    NextStep = NextSteps.ListRevisions(service.Stack),
                };
            if (FindLeftVolume(service.Container, earlier.Container) is { } mount)
                return new StackChangeOutcome.Rejected(
                    $"The earlier version of {service.FullName} does not get {mount.ProjectPath} from volume {mount.Source}, which may have data."
                )
                {
                    NextStep = NextSteps.RollBackStack(service.Stack),
                };

            if (FindSharer(context.Tx.State, service, earlier.Container) is { } other)
                return new StackChangeOutcome.Rejected(
                    $"The rollback of {service.FullName} would also undo changes to the files of {other.FullName}, which shares its volume."
                )
                {
                    NextStep = NextSteps.RollBackStack(service.Stack),
                };
            var privileges = StackHostPrivilegeDetector
                .Detect(context.Tx.State, service.Stack, service.Name, earlier.Container)
                .Concat(StackHostPrivilegeDetector.InspectCreation(context.Tx.State, service.Name, earlier.Container));
            var restored = (earlier.FileSpec ?? service.Spec) with { Container = earlier.Container };
            var foreign = CrossStackReferenceFinder.FindRegained(context.Tx.State, service, restored);
            if ((caller.CheckCrossStackAccess(foreign) ?? caller.CheckHostAccess(privileges)) is { } forbidden)
                return forbidden;
            if (Reclaim(context.Tx, service, earlier) is { } holder)
                return new StackChangeOutcome.Rejected(
                    $"The earlier version of {service.FullName} needs {holder.Claim}, which {(caller.CanSee(holder.Key.Name) ? $"stack '{holder.Key.Name}'" : "another stack")} now uses. Remove it there first."
                );

            context.Tx.RollBack(
                service,
                earlier,
                $"{context.Actor} requested the rollback.",
                context.Now,
                isRequested: true
            );
            var pause = context.PauseSource(service.Stack, $"rolled {service.FullName} back");
            return context.RecordChange(
                service,
                DeploymentTrigger.Rollback,
                EventType.ServiceRolledBack,
                $"rolled {service.FullName} back to its version {earlier.Number}"
            ) with
            {
                Warnings = pause,
            };
        });

    private static ServiceRevision? FindTarget(Transaction tx, Service service) =>
        HasReplacedAllTasks(tx, service)
        && tx.FindRevision(service.Id, service.Revision) is { PreviousFileSpec: { } previous } current
            ? current with
            {
                FileSpec = previous with { Replicas = service.FileSpec.Replicas },
            }
            : tx.FindLastWorkingRevision(service);

    // A rollout lasts a little longer, while it monitors the new tasks.
    private static bool HasReplacedAllTasks(Transaction tx, Service service) =>
        !service.IsHalted
        && (
            service.Rollout is null
            || tx.State.GetTasks(service.Id)
                .All(task => task.Revision == service.Revision ? task.HasWorked : task.IsOver)
        );

    /// <summary>Claims the ports and routes of the earlier version for the stack again.</summary>
    /// <returns>The stack that has taken one of them since; null on success.</returns>
    private static ResourceClaimHolder? Reclaim(Transaction tx, Service service, ServiceRevision earlier)
    {
        var stack = tx.State.FindStack(service.Stack)!;
        List<ExclusiveResourceClaim> released =
        [
            .. StackResourceClaimCollector
                .Collect(new StackSpec(stack.Name, [earlier.FileSpec ?? service.FileSpec], [], []))
                .Except(stack.Claims),
        ];
        var holder = tx.State.FindClaim(StoredObjectKey.FromStack(stack.Name), released);
        if (holder is null && released.Count > 0)
            tx.Put(stack with { Claims = [.. stack.Claims, .. released] });
        return holder;
    }

    // A volume has the files of one delivery.
    private static Service? FindSharer(Snapshot state, Service service, ContainerSpec earlier) =>
        (
            from mount in ProjectVolumeRules.FindChanged(earlier, service.Container)
            from other in state.GetServices(service.Stack)
            where other.Id != service.Id && !other.FileSpec.Mode.IsJob
            where
                other.Container.Mounts.Any(used =>
                    used.Source == mount.Source && used.GetDeliveryNumber() > mount.GetDeliveryNumber()
                )
            select other
        ).FirstOrDefault();

    // Other services may share the volume, and only its node knows whether it has data.
    private static Mount? FindLeftVolume(ContainerSpec current, ContainerSpec earlier) =>
        current.Mounts.FirstOrDefault(mount => mount.IsProjectVolume() && !earlier.MountsVolume(mount.Source!));
}
