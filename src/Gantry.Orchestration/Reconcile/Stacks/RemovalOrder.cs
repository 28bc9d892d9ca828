using Gantry.Model.Deployments;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Reconcile.Rollouts;
using Gantry.Store;

namespace Gantry.Orchestration.Reconcile.Stacks;

/// <summary>
/// Keeps the services and routes that a release removes until nothing can roll it back. A service that has something that
/// these need goes first. Idempotent. See decision 0101.
/// </summary>
internal static class RemovalOrder
{
    /// <summary>Removes a service that the stack's new revision does not have.</summary>
    public static void Remove(ReconcileContext context, Service service)
    {
        var removed = service with { IsRemoved = true, AwaitsSuccessors = false, UpdatedAt = context.Now };
        if (context.IsPlan || !MustWait(context, removed))
        {
            context.Tx.Put(removed);
            return;
        }

        // As a change of routes, one that a successor takes over stays here until that listens.
        var withoutRoutes = removed.FileSpec with { Ingress = [] };
        context.Tx.PutRevised(removed with { FileSpec = withoutRoutes, AwaitsSuccessors = true }, context.Now);
    }

    public static void KeepDroppedRoutes(ReconcileContext context, Service service)
    {
        if (!context.IsPlan && service.HasDroppedRoutes() && MustWait(context, service))
            context.Tx.Put(service with { AwaitsSuccessors = true });
    }

    /// <returns>The services whose wait has ended.</returns>
    public static List<ServiceId> EndWaits(ReconcileContext context, string stack)
    {
        List<ServiceId> ended = [];
        foreach (var service in ListDue(context, stack).TakeWhile(_ => !context.Tx.IsFull))
        {
            context.Tx.Put(service with { AwaitsSuccessors = false });
            ended.Add(service.Id);
        }

        return ended;
    }

    /// <summary>Asks for another round if this one has ended the reason for a wait.</summary>
    public static void ScheduleEnd(ReconcileContext context, string stack)
    {
        if (ListDue(context, stack).Any())
            context.Schedule.Schedule(stack, context.Now);
    }

    private static IEnumerable<Service> ListDue(ReconcileContext context, string stack) =>
        context.Tx.State.GetServices(stack).Where(service => service.AwaitsSuccessors && !MustWait(context, service));

    private static bool MustWait(ReconcileContext context, Service service)
    {
        var state = context.Tx.State;
        return state.FindStack(service.Stack) is { IsRemoved: false, IsStopped: false, Release.Failure: null }
            && state.GetDeployments(service.Stack).LastOrDefault(d => d.Service is null)
                is { State: DeploymentState.Running } deployment
            && CanFail(context, deployment)
            && (!service.IsRemoved || (IsServing(state, service) && !IsInTheWay(state, service)));
    }

    // A deployment has no progress before its first round.
    private static bool CanFail(ReconcileContext context, Deployment deployment) =>
        deployment.Services.Count == 0
        || deployment.Services.Any(progress =>
            context.Tx.State.FindService(deployment.Stack, progress.Service) is { IsRemoved: false } service
            && (progress.State != DeploymentState.Succeeded || DeploymentWatch.Covers(context, deployment, service))
        );

    // Nothing moves or replaces its tasks any more.
    private static bool IsServing(Snapshot state, Service service)
    {
        var serving = state.GetTasks(service.Id).Where(task => task.IsLive).ToList();
        return !service.FileSpec.Mode.IsJob
            && serving.Exists(task => task.HasWorked)
            && serving.TrueForAll(task =>
                task.NodeId is { } node && state.Find(node) is { Availability: not NodeAvailability.Drain }
            );
    }

    private static bool IsInTheWay(Snapshot state, Service removed)
    {
        var staying = state
            .GetServices(removed.Stack)
            .Where(other => !other.IsRemoved && other.Id != removed.Id)
            .ToList();
        var changes = state.FindStack(removed.Stack)!.Release!.Services;
        var changed = staying.FindAll(other => changes.ContainsKey(other.Name));
        return staying.Count == 0
            || HasExclusiveResource(state, removed)
            || changed.Exists(other => ExclusiveResourceHandover.HasAny(other.Container))
            || changed.Exists(other =>
                state
                    .GetTasks(other.Id)
                    .Any(task => task is { IsLive: true, Observed.IsUnschedulable: true, Observed.IsQueued: false })
            )
            || (HasData(removed) && changed.Exists(other => MayTakeData(other, changes[other.Name].Previous)));
    }

    private static bool HasExclusiveResource(Snapshot state, Service service) =>
        ExclusiveResourceHandover.HasAny(service.Container)
        || service.Container.Networks.Any(attachment => state.FindNetwork(attachment.Network) is { IsRemoved: true });

    private static bool HasData(Service service) =>
        WritableStorage.GetAll(service.Container).Concat(service.GetAnonymousPaths(service.Container)).Any();

    // Different paths may lead to the same files, and only nodes know the volumes that the image of a new service declares.
    private static bool MayTakeData(Service service, ServiceSpec? previous) =>
        (previous is null && !service.FileSpec.Mode.IsJob)
        || ListSources(service.FileSpec).Except(previous is null ? [] : ListSources(previous)).Any();

    private static IEnumerable<string?> ListSources(ServiceSpec spec) =>
        spec
            .Container.Mounts.Where(mount => mount.Type is MountType.Volume or MountType.Bind)
            .Select(mount => mount.Source);
}
