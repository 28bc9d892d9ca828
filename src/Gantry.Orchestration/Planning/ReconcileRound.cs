using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Allocate;
using Gantry.Orchestration.Planning.Rebalancing;
using Gantry.Orchestration.Reconcile;
using Gantry.Orchestration.Reconcile.Rollouts;
using Gantry.Orchestration.Reconcile.Services;
using Gantry.Orchestration.Reconcile.Stacks;
using Gantry.Orchestration.Schedule;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Planning;

/// <summary>
/// One reconcile round: stacks, services, placement, addresses and deployments in one transaction. The leader commits
/// the result; a plan runs the same function on a copy that is never committed, which is what makes plans accurate.
/// </summary>
internal static class ReconcileRound
{
    /// <summary>The steps of a full round that belong to no stack. No stack can have such a name.</summary>
    public static readonly IReadOnlyList<string> ClusterSteps =
    [
        nameof(NodeRangeReconciler),
        nameof(VolumeReconciler),
        nameof(Rebalancer),
    ];

    /// <param name="watchedSince">
    /// See <see cref="ReconcileContext.WatchedSince"/>; not used in a plan, where no time passes.
    /// </param>
    /// <param name="slotsAtATime">See <see cref="ReconcileContext.SlotsAtATime"/>.</param>
    /// <returns>
    /// What must be checked again even if nothing changes. If the transaction became full, this covers only the part
    /// that was reached, and the same scope must be run again.
    /// </returns>
    public static ReconcileSchedule Advance(
        Transaction tx,
        ReconcileScope scope,
        DateTimeOffset now,
        IdGenerator ids,
        DateTimeOffset watchedSince = default,
        Func<int, int>? slotsAtATime = null,
        TimeSpan clockLead = default
    )
    {
        var context = new ReconcileContext(tx, now, ids, service =>
            PendingTaskScheduler.GetGlobalNodes(tx.State, service)
        )
        {
            WatchedSince = GetWatchedSince(tx.State, watchedSince),
            SlotsAtATime = slotsAtATime ?? (_ => 1),
            IsPlan = slotsAtATime is not null,
            ClockLead = clockLead,
            MissingNodeOf = service => PendingTaskScheduler.DescribeNoEligibleNode(tx.State, service),
            MisplacedOf = service => MisplacedTaskFinder.Find(tx.State, service, now),
        };
        if (scope.IncludesStep(nameof(NodeRangeReconciler)))
        {
            NodeRangeReconciler.Apply(context);
            NodeIsolationReconciler.Apply(context);
            PortAndSubnetAllocator.ForgetRemovedNodes(tx);
            StackReconciler.ForgetUnusedNetworks(tx);
        }

        var services = GetServices(tx.State, scope);
        foreach (var stack in scope.GetStacks(tx.State).TakeWhile(_ => !tx.IsFull))
            services.UnionWith(StackReconciler.Apply(context, stack));
        DependentServiceRestarter.Apply(context, services);
        PortAndSubnetAllocator.ChoosePorts(tx, services);
        ServiceVirtualAddressAllocator.Assign(tx, services);
        ReconcileServices(context, services);
        FollowReleases(context, scope, services);

        // Before placement, so that existing data attracts its tasks; and after it, to record where new data is.
        var includesAllVolumes = scope.IncludesStep(nameof(VolumeReconciler));
        VolumeReconciler.Apply(context, services, includesAllVolumes);
        var waiting = tx
            .State.WaitingServices.Where(s => !scope.Skipped.Contains(s.Stack))
            .Where(s => scope.HasPlaceChanged || services.Contains(s.Id) || HasAffinityTo(tx.State, s, services));
        if (!tx.IsFull)
            PendingTaskScheduler.Apply(tx, waiting, now, context.Schedule.Schedule);
        VolumeReconciler.Apply(context, services.Union(waiting.Select(s => s.Id)), includesAllVolumes);
        PortAndSubnetAllocator.Apply(tx, services);
        foreach (var stack in scope.GetStacks(tx.State).TakeWhile(_ => !tx.IsFull))
        {
            DeploymentProgressRecorder.Apply(context, stack);
            ReleaseReconciler.EndIfProven(tx, stack);
            RemovalOrder.ScheduleEnd(context, stack);
        }

        if (scope.IncludesStep(nameof(Rebalancer)) && !tx.IsFull)
            Rebalancer.RebalanceIfStable(tx, now);
        return context.Schedule;
    }

    // No deadline may pass while a restore waits for its confirmation.
    private static DateTimeOffset GetWatchedSince(Snapshot state, DateTimeOffset runsSince) =>
        state.Settings.Restore?.CompletedAt is { } resumedAt && resumedAt > runsSince ? resumedAt : runsSince;

    // Jobs first: the services that wait for one must learn of its failure before their deployment does.
    private static void ReconcileServices(ReconcileContext context, SortedSet<ServiceId> services)
    {
        var state = context.Tx.State;
        var ordered = services.OrderByDescending(id => state.Find(id) is { FileSpec.Mode.IsJob: true });
        foreach (var id in ordered.TakeWhile(_ => !context.Tx.IsFull))
        {
            if (state.Find(id) is { } service && FailedServiceRemover.Handles(state, service))
                FailedServiceRemover.Apply(context, service);
            else
                ServiceReconciler.Apply(context, id);
        }
    }

    // This runs after services and before deployments are reconciled, so that a deployment cannot end between the
    // rollback of one service and the rollback of its stack.
    private static void FollowReleases(ReconcileContext context, ReconcileScope scope, SortedSet<ServiceId> reconciled)
    {
        var state = context.Tx.State;
        if (reconciled.Any(id => state.Find(id) is null))
            StackReconciler.ForgetUnusedNetworks(context.Tx);
        foreach (var stack in scope.GetStacks(state).TakeWhile(_ => !context.Tx.IsFull))
        {
            ReleaseReconciler.Apply(context, stack);
            NewRouteCheck.EndProven(context, stack);
        }
    }

    /// <summary>
    /// Whether the release holds the service for the other, or judges its failures by the state of the others.
    /// </summary>
    private static bool IsTiedByRelease(Snapshot state, Service service, Service other) =>
        ReleaseHold.IsHeldBy(state, service, other)
        || (
            service.Rollout is not null
            && state.GetTasks(service.Id).Any(t => t.CreatedAt >= service.UpdatedAt && (t.HasFailed || t.HasCompleted))
        );

    private static bool MayWaitFor(Snapshot state, Service service, Service other) =>
        ExclusiveResourceHandover.IsNeededBy(state, service)
        || IsTiedByRelease(state, service, other)
        || (
            service.FileSpec.Container.Mounts.Count + service.ImageVolumePaths.Count > 0
            && QuorumGroup.MayBePeers(service, other)
        );

    // A node may now fit, because a service that this one depends on for its placement has moved there.
    private static bool HasAffinityTo(Snapshot state, Service service, SortedSet<ServiceId> moved) =>
        service.Spec.Placement.Affinities.Any(a =>
            state.FindService(service.Stack, a.Service) is { } leader && moved.Contains(leader.Id)
        );

    private static SortedSet<ServiceId> GetServices(Snapshot state, ReconcileScope scope)
    {
        var included = state.Services.Where(s => !scope.Skipped.Contains(s.Stack));
        if (scope.IsEverything)
            return [.. included.Select(s => s.Id)];

        var ids = new SortedSet<ServiceId>(
            scope.Services.Where(id => state.Find(id) is { } s && !scope.Skipped.Contains(s.Stack))
        );
        if (scope.HasPlaceChanged)
            ids.UnionWith(included.Where(s => s.Spec.Mode.IsGlobal).Select(s => s.Id));

        // Only a round over all of its services shows that a failed stack works again.
        var failed = scope.GetStacks(state).Where(stack => state.FindStack(stack)?.Failure is not null).ToList();
        ids.UnionWith(failed.SelectMany(state.GetServices).Select(s => s.Id));
        AddDependents(state, ids, ids.Select(state.Find).OfType<Service>().Where(s => !failed.Contains(s.Stack)));
        return ids;
    }

    // Services that wait for a changed one, or for what its tasks hold, may start now; services that restart with
    // it count as changed themselves.
    private static void AddDependents(Snapshot state, SortedSet<ServiceId> ids, IEnumerable<Service> changed)
    {
        var movers = new Queue<Service>(changed);
        while (movers.TryDequeue(out var moved))
        {
            foreach (var dependent in state.GetServices(moved.Stack))
            {
                if (
                    dependent.Spec.DependsOn.FirstOrDefault(d => d.Service == moved.Name) is { } dependency
                    && ids.Add(dependent.Id)
                    && dependency.Restart
                )
                    movers.Enqueue(dependent);
                else if (!ids.Contains(dependent.Id) && MayWaitFor(state, dependent, moved))
                    ids.Add(dependent.Id);
            }

            var members = PlacementGroup.Find(state, moved)?.Members ?? [];
            ids.UnionWith(members.Select(member => state.FindService(moved.Stack, member.Name)!.Id));
        }
    }
}
