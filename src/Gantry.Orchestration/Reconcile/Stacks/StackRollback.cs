using Gantry.Model.Events;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Reconcile.Releases;
using Gantry.Store;

namespace Gantry.Orchestration.Reconcile.Stacks;

/// <summary>
/// Undoes a failed release: restores changed services, removes added ones and brings removed ones back. The stack keeps
/// its revision, so that deploying the same files is another attempt. Idempotent.
/// </summary>
internal static class StackRollback
{
    /// <summary>Decides once what stays, and undoes as much of the rest as fits into the transaction.</summary>
    public static void Begin(ReconcileContext context, Stack stack, StackRelease release, ReleaseFailure failure)
    {
        var retained = KeptChangeFinder.FindUnsafeToUndo(context.Tx.State, stack.Name, release, failure);
        var changes = Copy(release);
        foreach (var (name, reason) in retained)
            changes[name] = changes[name] with { KeptBecause = reason };
        release = release with { Failure = failure, Services = changes };
        stack = stack with { Release = release };
        context.Tx.Put(stack);
        UnappliedValueRecorder.RecordVariables(context.Tx, stack.Name, release);

        // If the deploy changed only one service, that service's event is sufficient.
        if (changes.Keys.Any(name => name != failure.Service))
        {
            var message =
                $"The release of revision {release.Revision} of stack {stack.Name} is rolled back: {failure.Reason}";
            context.Tx.AddEvent(
                new ClusterEvent(context.Now, EventType.StackRolledBack, message) { Stack = stack.Name }
            );
        }

        Continue(context, stack, release);
    }

    /// <summary>Undoes the changes that are left.</summary>
    public static void Continue(ReconcileContext context, Stack stack, StackRelease release)
    {
        var pending = release.Services.Where(change => change.Value.IsToBeUndone).ToList();
        if (pending.Count == 0)
            return;
        var state = context.Tx.State;
        var specs = release.Services.Values.Select(change => change.Previous).OfType<ServiceSpec>();
        var awaited = OneTimeJobs.FindAwaited(specs.Concat(state.GetServices(stack.Name).Select(s => s.FileSpec)));
        var changes = Copy(release);

        // Jobs go last: once one counts as done, the new versions that wait for it would start.
        var ordered = pending
            .OrderBy(change => awaited.Contains(change.Key))
            .ThenBy(change => change.Value.Previous is not null);
        foreach (var (name, change) in ordered.TakeWhile(_ => !context.Tx.IsFull))
        {
            if (TryUndo(context, stack, release.Failure!, name, change, awaited))
                changes[name] = change with { IsUndone = true };
        }

        if (changes.Values.Count(change => change.IsToBeUndone) < pending.Count)
            context.Tx.Put(stack with { Release = release with { Services = changes } });
    }

    private static SortedDictionary<string, ReleasedService> Copy(StackRelease release) =>
        new(release.Services.ToDictionary(), StringComparer.Ordinal);

    /// <returns>False if the rollback must be tried again later.</returns>
    private static bool TryUndo(
        ReconcileContext context,
        Stack stack,
        ReleaseFailure failure,
        string name,
        ReleasedService change,
        HashSet<string> awaited
    )
    {
        var service = context.Tx.State.FindService(stack.Name, name);
        if (change.Previous is not { } previous)
        {
            if (service is { IsRemoved: false })
                context.Tx.Put(service with { IsRemoved = true, UpdatedAt = context.Now });
            return true;
        }

        // A user has removed the service since.
        if (!change.IsRemoved && service is not { IsRemoved: false })
            return true;
        if (
            IsStorageInUse(context.Tx.State, stack.Name, previous)
            || context.Tx.State.IsServiceNameTaken(stack.Name, name)
        )
            return false;
        RestoreNetworks(context.Tx, stack, previous);
        var restored = change.IsRemoved
            ? StackReconciler.DeriveService(context, stack, previous, context.Now)
            : Restore(context, service!, change, failure);
        if (OneTimeJobs.Contains(previous, awaited) && (change.IsRemoved || restored.Revision != service!.Revision))
            OneTimeJobSkipper.Skip(context, restored);
        return true;
    }

    // A service that was renamed must not start on its volume while the one with the new name is still stopping.
    private static bool IsStorageInUse(Snapshot state, string stack, ServiceSpec previous) =>
        WritableStorage.GetAll(previous.Container).ToList() is { Count: > 0 } storage
        && state.FindService(stack, previous.Name) is not { IsRemoved: false }
        && state
            .GetServices(stack)
            .Any(other =>
                other.IsRemoved
                && other.Name != previous.Name
                && WritableStorage.GetAll(other.Container).Intersect(storage).Any()
                && state.GetTasks(other.Id).Any(t => !t.IsOver)
            );

    private static Service Restore(
        ReconcileContext context,
        Service service,
        ReleasedService change,
        ReleaseFailure failure
    )
    {
        var tx = context.Tx;
        var own = service.Rollback is { IsRequested: false } rollback ? rollback : null;
        var restored =
            own is not null && change.WasBroken
                ? service
                : tx.PutRevised(
                    service with
                    {
                        FileSpec = change.Previous!,
                        Overrides = new ServiceOverrides { Replicas = service.Overrides.Replicas },
                        Generation = change.Previous!.Container.Generation,
                    },
                    context.Now
                );
        if (restored.Revision != service.Revision)
        {
            StopUnstarted(context, service);
            restored = tx.RollBack(
                service,
                tx.FindRevision(service.Id, restored.Revision)!,
                own?.Reason ?? failure.Reason,
                context.Now
            );
        }

        if (restored.Rollback is null)
            return restored;
        restored = restored with
        {
            Rollback = restored.Rollback with { IsOfStack = true, CausedBy = FindCause(service, failure) },
        };
        tx.Put(restored);
        return restored;
    }

    /// <returns>The other service whose failure rolls this one back; null if it has failed itself.</returns>
    private static string? FindCause(Service service, ReleaseFailure failure) =>
        service.Name == failure.Service
        || (service.Rollback is { IsRequested: false } && service.Spec.DependsOn.All(d => d.Service != failure.Service))
            ? null
            : failure.Service;

    // Tasks of a job belong to its runs.
    private static void StopUnstarted(ReconcileContext context, Service service) =>
        context
            .Tx.State.GetTasks(service.Id)
            .Where(t => t is { IsLive: true, Run: null } and ({ Desired: DesiredTaskState.Ready } or { NodeId: null }))
            .Where(t => t.Revision == service.Revision)
            .ToList()
            .ForEach(context.Stop);

    private static void RestoreNetworks(Transaction tx, Stack stack, ServiceSpec previous)
    {
        foreach (var name in previous.Container.Networks.Select(n => n.Network))
        {
            if (
                tx.State.FindNetwork(name) is not { IsRemoved: false }
                && tx.State.GetRevisions(stack.Name).SelectMany(r => r.Networks).LastOrDefault(n => n.Name == name)
                    is { } spec
            )
            {
                tx.DeriveNetwork(stack.Name, spec);
            }
        }
    }
}
