using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Reconcile;

/// <summary>
/// Keeps a record for every volume that a slot mounts, applies <see cref="VolumeHomeDecision"/> to it, and stops tasks
/// that must not use their node's copy. Idempotent.
/// </summary>
internal static class VolumeReconciler
{
    /// <summary>
    /// How long a volume without a stack keeps its record after a move, for the client that waits for the result.
    /// </summary>
    private static readonly TimeSpan MoveResultRetention = TimeSpan.FromMinutes(10);

    /// <param name="isEverything">Also reconciles the volumes that none of these services mounts.</param>
    public static void Apply(ReconcileContext context, IEnumerable<ServiceId> services, bool isEverything)
    {
        var (tx, before) = (context.Tx, context.Tx.State);
        var reported = before
            .Nodes.SelectMany(n => n.VolumeCopies)
            .Where(c => c.Service is not null)
            .ToLookup(c => c.Service);
        var names = new SortedSet<string>(StringComparer.Ordinal);
        foreach (
            var service in services
                .Select(before.Find)
                .OfType<Service>()
                .Where(s => !s.IsRemoved)
                .TakeWhile(_ => !tx.IsFull)
        )
            names.UnionWith(CreateRecords(tx, RecordImageVolumes(tx, service, reported)));
        if (isEverything)
            names.UnionWith(tx.State.Volumes.Select(v => v.Name));
        if (names.Count == 0 || tx.IsFull)
            return;

        var state = tx.State;
        var users = state
            .Services.Where(s =>
                isEverything
                || s.GetVolumes(s.Spec.Container).Any(n => names.Contains(n) || VolumeNameTemplate.IsTemplate(n))
            )
            .ToList();
        var uses = users.SelectMany(s => state.GetUses(s)).ToLookup(use => use.Volume.Name);
        var holders = FindHolders(state, users);
        foreach (
            var volume in names
                .Select(state.FindVolume)
                .OfType<Volume>()
                .Where(v => !v.IsRemoved)
                .TakeWhile(_ => !tx.IsFull)
        )
            Reconcile(context, state, volume, [.. uses[volume.Name]], [.. holders[volume.Name]]);
    }

    private static ILookup<string, VolumeHolder> FindHolders(Snapshot state, List<Service> services) =>
        (
            from service in services
            where state.GetRevisions(service.Id).Any(r => service.GetVolumes(r.Container).Any())
            from task in state.GetTasks(service.Id)
            where task is { HoldsResources: true, IsLive: true } && state.Find(task.NodeId!.Value) is not null
            from name in state.FindRevision(service.Id, task.Revision) is { } revision
                ? service.GetVolumes(revision.Container)
                : []
            select (
                Name: VolumeNameTemplate.Expand(name, task.Slot, task.NodeId),
                Holder: new VolumeHolder(service, task, VolumeNameTemplate.IsTemplate(name))
            )
        ).ToLookup(held => held.Name, held => held.Holder);

    // Only nodes that have an image can report its volume paths. A path is removed when no data exists or is expected
    // for it.
    private static Service RecordImageVolumes(Transaction tx, Service service, ILookup<string?, VolumeCopy> reported)
    {
        if (service.ImageVolumePaths.Count == 0 && (reported.Count == 0 || !reported.Contains(service.FullName)))
            return service;
        var expected = service.ImageVolumePaths.Where(path =>
            tx.State.GetVolumes(service.Stack)
                .Any(v =>
                    v.Homes.Any(home => home.State != VolumeHomeState.New)
                    && VolumeNameTemplate.Matches(AnonymousVolume.GetNameTemplate(service.FullName, path), v.Name)
                )
        );
        List<string> paths =
        [
            .. reported[service.FullName]
                .Select(c => c.Path)
                .OfType<string>()
                .Union(expected)
                .Order(StringComparer.Ordinal),
        ];
        if (paths.SequenceEqual(service.ImageVolumePaths))
            return service;
        service = service with { ImageVolumePaths = paths };
        tx.Put(service);
        return service;
    }

    /// <returns>The names of all volumes of the service's slots.</returns>
    private static List<string> CreateRecords(Transaction tx, Service service)
    {
        var container = service.Spec.Container;
        if (!service.GetVolumes(container).Any())
            return [];

        // A volume without a record was shared by a stack that has been removed since.
        var state = tx.State;
        var declared = container
            .GetVolumeNames()
            .Select(name => state.FindVolume(name) ?? new Volume(null, new VolumeSpec(name, External: true), []));
        var anonymous = service
            .GetAnonymousPaths(container)
            .Select(path => new Volume(
                service.Stack,
                AnonymousVolume.CreateSpec(service.Stack, service.Name, container, path),
                []
            ));
        var desired = (
            from template in declared.Concat(anonymous)
            from slot in VolumeNameTemplate.IsTemplate(template.Name)
                ? state.GetSlots(service).Where(s => s != default)
                : [default]
            select new Volume(
                template.Stack,
                template.Spec with
                {
                    Name = VolumeNameTemplate.Expand(template.Name, slot.Number, slot.Node),
                },
                []
            )
        ).ToList();
        foreach (var volume in desired.TakeWhile(_ => !tx.IsFull))
        {
            var existing = state.FindVolume(volume.Name);
            if (existing is null || (existing.Stack is null && volume.Stack is not null))
                tx.Put((existing ?? volume) with { Stack = volume.Stack, Spec = volume.Spec });
        }

        return desired.ConvertAll(v => v.Name);
    }

    private static void Reconcile(
        ReconcileContext context,
        Snapshot state,
        Volume volume,
        List<VolumeUse> uses,
        List<VolumeHolder> holders
    )
    {
        var isLocal = state.IsLocal(volume);
        var next = isLocal
            ? VolumeHomeDecision.Decide(state, volume, uses, [.. holders.Select(h => (h.ToUse(volume), h.Node))])
            : volume;
        if (
            holders.Exists(h => !next.Nodes.Contains(h.Node))
            || next.Nodes.Any(node => state.Find(node) is null && next.FindHome(node) is null)
        )
            next = next with
            {
                Nodes =
                [
                    .. next
                        .Nodes.Union(holders.Select(h => h.Node))
                        .Where(node => state.Find(node) is not null || next.FindHome(node) is not null)
                        .Order(),
                ],
            };
        if (holders.Count == 0 && IsObsolete(state, next, context.Now))
        {
            context.Tx.Remove(volume);
            return;
        }

        context.Tx.Put(TrackDoubt(state, next, context.Now));
        RecordEvents(context, state, volume, next);
        foreach (
            var holder in holders
                .Where(h => isLocal && VolumeHomeDecision.MustStop(state, h.ToUse(next), h.Task, h.Node))
                .TakeWhile(_ => !context.Tx.IsFull)
        )
            context.Stop(context.Tx.Find(holder.Task.Id) ?? holder.Task);
    }

    private static Volume TrackDoubt(Snapshot state, Volume volume, DateTimeOffset now) =>
        volume with
        {
            InDoubtSince = VolumeProblem.Find(state, volume) is null ? null : volume.InDoubtSince ?? now,
        };

    // The record can be removed once every node has marked its copy, because a later stack finds the same home from the
    // markers.
    private static bool IsObsolete(Snapshot state, Volume volume, DateTimeOffset now) =>
        volume is { Stack: null, IsStandalone: false }
        && (volume.Move is null || now - volume.Move.EndedAt > MoveResultRetention)
        && !state.Services.Any(s => s.Spec.Container.MountsVolume(volume.Name))
        && state
            .FindCopies(volume.Name)
            .TrueForAll(copy =>
                volume.FindHome(copy.Node.Id) is { } home
                    ? home.State == VolumeHomeState.Confirmed
                    : !copy.IsUsable && volume.Homes.Count > 0
            );

    private static void RecordEvents(ReconcileContext context, Snapshot state, Volume before, Volume after)
    {
        foreach (
            var home in after.Homes.Where(home =>
                home.State == VolumeHomeState.Chosen && before.FindHome(home.Node) is null
            )
        )
            Record(
                EventType.VolumeHomeChanged,
                home.Node,
                $"Volume {after.Name} uses the existing data on node {state.GetNodeName(home.Node)}."
            );
        foreach (
            var node in after.StaleNodes.Except(before.StaleNodes).Where(_ => after.Move is not { IsActive: true })
        )
            Record(
                EventType.VolumeStale,
                node,
                $"Node {state.GetNodeName(node)} has a copy of volume {after.Name} that is not the current one. No task uses it."
            );

        void Record(string type, NodeId node, string message) =>
            context.Tx.AddEvent(new ClusterEvent(context.Now, type, message) { Stack = after.Stack, NodeId = node });
    }

    /// <summary>A live task that has a node, and mounts some volume.</summary>
    private sealed record VolumeHolder(Service Service, ServiceTask Task, bool IsOwn)
    {
        public NodeId Node => Task.NodeId!.Value;

        public VolumeUse ToUse(Volume volume) => new(Service, Task.Slot, volume, IsOwn);
    }
}
