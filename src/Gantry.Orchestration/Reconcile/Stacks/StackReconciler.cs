using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Networks;
using Gantry.Model.Nodes;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Registries;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Reconcile.Releases;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Reconcile.Stacks;

/// <summary>Derives services, networks and volumes from a stack's newest revision. Idempotent.</summary>
internal static class StackReconciler
{
    private const int MaxRetainedRevisions = 10;

    /// <returns>Services that were changed: they must be reconciled next.</returns>
    public static IReadOnlyList<ServiceId> Apply(ReconcileContext context, string name)
    {
        if (context.Tx.State.FindStack(name) is not { } stack)
            return [];
        var touched = stack.IsRemoved ? TearDown(context, stack) : Derive(context, stack);
        return [.. touched, .. RemovalOrder.EndWaits(context, name)];
    }

    private static List<ServiceId> Derive(ReconcileContext context, Stack stack)
    {
        var name = stack.Name;
        if (
            stack.Revision == stack.AppliedRevision
            || context.Tx.State.FindStackRevision(name, stack.Revision) is not { } revision
            || context.Tx.State.FindServiceWithTakenName(stack) is not null
            || UpgradeBackupGate.Holds(context, stack, revision)
        )
            return StopOrStart(context, stack);

        if (stack.Release?.Revision != revision.Number)
        {
            stack = ReleasePlanner.Begin(context.Tx.State, stack, revision, context.Now);
            context.Tx.Put(stack);
        }

        var touched = DeriveServices(context, stack, revision);
        if (context.Tx.IsFull)
            return touched;
        DeriveNetworks(context.Tx, name, revision.Networks);
        context.Tx.DeriveVolumes(name, revision.Volumes);
        if (context.Tx.IsFull)
            return touched;
        context.Tx.Put(stack with { AppliedRevision = stack.Revision, UpgradeBackup = null });
        var expired = context.Tx.State.GetRevisions(name).SkipLast(MaxRetainedRevisions);
        foreach (var old in expired.Where(old => old.Number != stack.Release!.PreviousRevision).ToList())
            context.Tx.Remove(old);
        return touched;
    }

    private static List<ServiceId> StopOrStart(ReconcileContext context, Stack stack)
    {
        var touched = new List<ServiceId>();
        var changing = context
            .Tx.State.GetServices(stack.Name)
            .Where(s => s.IsStopped != stack.Stops(s.Name) && !s.IsRemoved)
            .ToList();
        foreach (var service in stack.IsStopped ? GetNextToStop(context.Tx.State, stack, changing) : changing)
        {
            if (context.Tx.IsFull)
                return touched;
            context.Tx.Put(service with { IsStopped = stack.Stops(service.Name), UpdatedAt = context.Now });
            touched.Add(service.Id);
        }

        return touched;
    }

    /// <summary>
    /// Returns the services that no running service depends on, as Docker Compose stops them: an application may need
    /// its database to shut down. Tasks on nodes that cannot report their end hold up nothing.
    /// </summary>
    /// <param name="left">The services of the stack that have not been marked to stop yet.</param>
    private static List<Service> GetNextToStop(Snapshot state, Stack stack, List<Service> left)
    {
        // The dependencies of a failed stack may be the cause of its failure.
        if (left.Count == 0 || stack.Failure is not null)
            return left;
        var running = state
            .GetServices(stack.Name)
            .Where(s =>
                s.FileSpec.DependsOn.Count > 0
                && state
                    .GetTasks(s.Id)
                    .Any(t =>
                        t is { State: TaskState.Running, IsOver: false, NodeId: { } node }
                        && state.Find(node) is { State: NodeState.Ready }
                    )
            )
            .ToList();

        // Include dependencies through a service that does not run, such as a finished migration.
        HashSet<string> needed = [];
        for (var users = running; users.Count > 0; )
            users =
            [
                .. users
                    .SelectMany(s => s.FileSpec.DependsOn)
                    .Where(d => needed.Add(d.Service))
                    .Select(d => state.FindService(stack.Name, d.Service))
                    .OfType<Service>(),
            ];
        var next = left.FindAll(s => !needed.Contains(s.Name));

        // After the rollback of one service, two may depend on each other.
        return next.Count == 0 && running.TrueForAll(left.Contains) ? left : next;
    }

    private static List<ServiceId> DeriveServices(ReconcileContext context, Stack stack, StackRevision revision)
    {
        var touched = new List<ServiceId>();
        var awaited = OneTimeJobs.FindAwaited(revision.Services);
        var backedUpAt = stack.UpgradeBackup?.Revision == revision.Number ? stack.UpgradeBackup.EndedAt : null;
        foreach (var spec in revision.Services)
        {
            if (context.Tx.IsFull)
                return touched;
            if (revision.LeavesAlone(context.Tx.State.FindService(stack.Name, spec.Name)))
                continue;
            var id = revision.RollbackTo is null
                ? DeriveService(
                    context,
                    stack,
                    spec,
                    backedUpAt ?? revision.CreatedAt,
                    keepsOverrides: revision.IsAmendment
                ).Id
                : RollBackService(context, stack, spec, revision, OneTimeJobs.Contains(spec, awaited));
            RemovalOrder.KeepDroppedRoutes(context, context.Tx.State.Find(id)!);
            touched.Add(id);
        }

        if (!revision.Prune)
            return touched;
        var named = revision.Services.Select(s => s.Name).ToHashSet();
        foreach (
            var removed in context
                .Tx.State.GetServices(stack.Name)
                .Where(s => !named.Contains(s.Name) && s is { IsRemoved: false, OneOffOf: null })
                .ToList()
        )
        {
            if (context.Tx.IsFull)
                return touched;
            RemovalOrder.Remove(context, removed);
            touched.Add(removed.Id);
        }

        return touched;
    }

    /// <summary>
    /// Derives a service for <c>stack rollback</c>: its update is a rollback, and its one-time work is skipped.
    /// </summary>
    private static ServiceId RollBackService(
        ReconcileContext context,
        Stack stack,
        ServiceSpec spec,
        StackRevision revision,
        bool isOneTime
    )
    {
        var before = context.Tx.State.FindService(stack.Name, spec.Name);
        if (before?.Rollback is { IsOfStack: true, IsRequested: true } done && done.At == revision.CreatedAt)
            return before.Id;

        var service = DeriveService(context, stack, spec, revision.CreatedAt);
        if (before is not null && !spec.Mode.IsJob && !isOneTime)
        {
            var rollback = new RecordedRollback(
                service.Revision,
                $"{revision.CreatedBy} rolled the stack back.",
                revision.CreatedAt
            )
            {
                IsRequested = true,
                IsOfStack = true,
                AwaitsJobs = revision.RunsJobs,
                Upgrade = context.Tx.State.FindUndoneUpgrade(before, spec.Container),
            };
            context.Tx.Put(
                service with
                {
                    Rollback = rollback,
                    Rollout = before.CreateRolloutBackTo(service.Revision, context.Now),
                }
            );
        }

        if (isOneTime)
            OneTimeJobSkipper.Restore(
                context,
                service,
                revision.RunsJobs,
                isChanged: before?.Revision != service.Revision
            );
        return service.Id;
    }

    /// <summary>Creates the service, or gives it this spec.</summary>
    /// <param name="deployedAt">
    /// Not the current time: a stack that needs several transactions runs this for all services in each of them, and a
    /// service that is done must not change again.
    /// </param>
    public static Service DeriveService(
        ReconcileContext context,
        Stack stack,
        ServiceSpec spec,
        DateTimeOffset deployedAt,
        bool keepsOverrides = false
    )
    {
        var tx = context.Tx;
        if (tx.State.FindService(stack.Name, spec.Name) is not { } service)
        {
            service = new Service(
                context.Ids.CreateServiceId(),
                stack.Name,
                spec,
                ServiceOverrides.None,
                Revision: 0,
                context.Now,
                context.Now
            );
            tx.AddEvent(
                new ClusterEvent(context.Now, EventType.ServiceCreated, $"Service {service.FullName} was created.")
                {
                    Stack = stack.Name,
                    Service = spec.Name,
                }
            );
        }

        // A deploy is a fresh start: it applies the file's values, starts stopped services and retries halted updates.
        return tx.PutRevised(
            service with
            {
                FileSpec = spec,
                Overrides = keepsOverrides ? service.Overrides : ServiceOverrides.None,
                AutoscaledReplicas = service.Revision > 0 ? spec.Autoscale?.Clamp(service.Spec.Replicas) : null,
                IsStopped = stack.Stops(spec.Name),
                IsRemoved = false,
                HaltedRevision = null,
                HaltReason = null,
                Rollback = null,
                UpdatedAt = deployedAt,
                MayOverlapOnVolume =
                    service.MayOverlapOnVolume
                    || StorageSharing.IsOverlapAccepted(
                        tx.State.FindStackRevision(stack.Name, stack.Revision),
                        service
                    ),
                AffinityChangedAt =
                    service.Revision > 0 && !HasSameNeighbours(service.FileSpec.Placement, spec.Placement)
                        ? deployedAt
                        : service.AffinityChangedAt,
            },
            context.Now
        );
    }

    private static bool HasSameNeighbours(Placement before, Placement after) =>
        before.Affinities.SequenceEqual(after.Affinities) && before.AntiAffinities.SequenceEqual(after.AntiAffinities);

    private static void DeriveNetworks(Transaction tx, string stack, IReadOnlyList<NetworkSpec> specs)
    {
        foreach (var spec in specs.TakeWhile(_ => !tx.IsFull))
            tx.DeriveNetwork(stack, spec);

        var named = specs.Select(s => s.Name).ToHashSet();
        foreach (
            var removed in tx
                .State.GetNetworks(stack)
                .Where(n => !named.Contains(n.Name))
                .ToList()
                .TakeWhile(_ => !tx.IsFull)
        )
            tx.Put(removed with { IsRemoved = true });
    }

    private static List<ServiceId> TearDown(ReconcileContext context, Stack stack)
    {
        var tx = context.Tx;
        var services = tx.State.GetServices(stack.Name).ToList();
        foreach (
            var service in GetNextToStop(tx.State, stack, services.FindAll(s => !s.IsRemoved))
                .TakeWhile(_ => !tx.IsFull)
        )
            tx.Put(service with { IsRemoved = true, UpdatedAt = context.Now });
        if (services.Count > 0)
            return [.. services.Select(s => s.Id)];

        foreach (
            var network in tx.State.GetNetworks(stack.Name).Where(n => !n.IsRemoved).ToList().TakeWhile(_ => !tx.IsFull)
        )
            tx.Put(network with { IsRemoved = true });
        ForgetUnusedNetworks(tx);
        if (stack.Preview is null)
            KeepProjectVolumes(tx, stack);
        if (!RemoveVolumes(tx, stack) || tx.IsFull)
            return [];
        foreach (var revision in tx.State.GetRevisions(stack.Name).ToList())
            tx.Remove(revision);
        foreach (var login in tx.State.GetAll<StoredRegistryLogin>().Where(l => l.Stack == stack.Name).ToList())
            tx.Remove(login);

        RemoveSecretsAndVariables(tx, stack);
        tx.Remove(stack);
        tx.AddEvent(
            new ClusterEvent(context.Now, EventType.StackRemoved, $"Stack {stack.Name} was removed.")
            {
                Stack = stack.Name,
            }
        );
        return [];
    }

    // Kept volumes and backups may be useless without the passwords that only the cluster has.
    private static void RemoveSecretsAndVariables(Transaction tx, Stack stack)
    {
        var keepsData = !stack.RemovesVolumes || tx.State.HasBackups(stack.Name);
        var removed = tx.State.Secrets.Where(secret =>
            secret.Stack == stack.Name && !(keepsData && tx.State.FindSecret(secret.Kind, secret.Name)!.IsStored)
        );
        foreach (var secret in removed.ToList())
            tx.Remove(secret);
        // Without a revision, no other value is left.
        if (tx.State.FindByName<StackEnvironment>(stack.Name) is { NotApplied: not null } variables)
            tx.Put(variables with { NotApplied = null });
        string[] environments = keepsData ? [] : [stack.Name, StackPreview.GetEnvironmentName(stack.Name)];
        foreach (
            var environment in environments.Select(tx.State.FindByName<StackEnvironment>).OfType<StackEnvironment>()
        )
            tx.Remove(environment);
    }

    // Without its record, a volume stays on its node, also if the stack is removed with its volumes.
    private static void KeepProjectVolumes(Transaction tx, Stack stack)
    {
        var kept = tx.State.GetVolumes(stack.Name).Where(volume => ProjectVolumeName.HoldsFolder(volume.Name)).ToList();
        foreach (var volume in kept.TakeWhile(_ => !tx.IsFull))
            tx.Remove(volume);
    }

    /// <summary>
    /// Deletes the networks that a file no longer has, and what is known of external ones, once no service and no
    /// container uses them: other stacks may share a network with its owner, and outlive it.
    /// </summary>
    public static void ForgetUnusedNetworks(Transaction tx)
    {
        var ended = tx.State.Networks.Where(n => n.IsRemoved || n.Spec.External).ToList();
        if (ended.Count == 0)
            return;
        var used = tx.State.GetUsedNetworks();
        foreach (var network in ended.Where(n => !used.Contains(n.Name)).TakeWhile(_ => !tx.IsFull))
            tx.Remove(network);
    }

    /// <returns>False while a node still has to remove a volume.</returns>
    private static bool RemoveVolumes(Transaction tx, Stack stack)
    {
        var volumes = tx.State.GetVolumes(stack.Name).ToList();
        if (!stack.RemovesVolumes)
        {
            // The data stays on its node; a stack of the same name finds it again by name.
            foreach (var volume in volumes.TakeWhile(_ => !tx.IsFull))
                tx.Remove(volume);
            return true;
        }

        var copies = volumes.Where(volume => !volume.IsRemoved).SelectMany(tx.State.FindRenamedCopies).ToList();
        foreach (var volume in copies.Concat(volumes).TakeWhile(_ => !tx.IsFull))
        {
            // A node that has left the cluster never reports the removal.
            var next = volume
                .Nodes.Where(node => tx.State.Find(node) is null)
                .Aggregate(volume, (v, node) => v.RemoveNode(node));
            if (next.Nodes.Count == 0)
                tx.Remove(volume);
            else if (next != volume || !volume.IsRemoved)
                tx.Put(next with { IsRemoved = true });
        }

        return !tx.State.GetVolumes(stack.Name).Any();
    }
}
