using Gantry.Manager.Orchestration.Volumes;
using Gantry.Manager.State;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Model.Volumes;

namespace Gantry.Manager.Features.Backups;

/// <summary>One copy of a volume, or one dump, that a scheduled backup must save. Pure.</summary>
/// <param name="Folder">The volume's name, followed by <c>/NODE</c> if each node has data of its own.</param>
/// <param name="Task">A ready task that mounts the copy; null if there is none.</param>
internal sealed record VolumeBackupSource(string Volume, string Folder, ServiceTask? Task)
{
    public bool IsDump { get; init; }

    /// <summary>The sources of one slot on one node make one backup.</summary>
    public int Slot { get; init; }

    /// <summary>Where it is saved from; null if it cannot be saved now.</summary>
    public NodeId? Node
    {
        get => field ?? Task?.NodeId;
        init;
    }

    public static bool IsIdle(Service service) => service is { IsStopped: true } or { Spec.Replicas: 0 };

    // Between its runs, a job has no task.
    public static List<VolumeBackupSource> FindAll(Snapshot state, Service service, VolumeBackupPolicy policy) =>
        IsIdle(service) || service.FileSpec.Mode.IsJob
            ? [.. FindAtHomes(state, service, policy).DistinctBy(source => source.Folder)]
            : FindInTasks(state, service, policy);

    /// <returns>Why these sources are not a complete backup; null if they are.</returns>
    public static string? FindProblem(Service service, List<VolumeBackupSource> sources)
    {
        if (sources.Count == 0)
            return IsIdle(service)
                ? $"Service {service.FullName} is stopped, and has no volume with data to save. A dump needs a running task."
                : $"Service {service.FullName} has no volumes. Bind mounts are not backed up.";
        var cause =
            IsIdle(service) || service.FileSpec.Mode.IsJob
                ? "no ready node has its data"
                : "no ready and up-to-date task uses it";
        return sources.Find(source => source.Node is null) is { } missing
            ? $"Volume {missing.Folder} was not saved, because {cause}. Run 'gantry explain {service.FullName}'."
            : null;
    }

    /// <summary>Returns the names of the volumes that its data comes from.</summary>
    public IEnumerable<string> GetOrigins(Snapshot state) =>
        IsDump ? state.GetUses(Task!).Select(use => use.Volume.Name) : [Volume];

    private static List<VolumeBackupSource> FindInTasks(Snapshot state, Service service, VolumeBackupPolicy policy)
    {
        // An earlier revision may have privileges that the author of the backup's command does not.
        var ready = state
            .GetTasks(service.Id)
            .Where(t => t.IsInService && t.Revision == service.Revision && state.Find(t.NodeId!.Value) is not null)
            .ToList();
        var templates = MountCoverage.GetSaved(service, policy);
        var slots = state
            .GetSlots(service)
            .Select(slot =>
                (
                    slot.Number,
                    slot.Node,
                    Task: ready.Find(t => t.Slot == slot.Number && (slot.Node is null || t.NodeId == slot.Node))
                )
            )
            .ToList();
        var volumes =
            from slot in slots
            from template in templates
            let name = VolumeNameTemplate.Expand(template, slot.Number, slot.Node)
            select new VolumeBackupSource(name, GetFolder(state, name, slot.Task), slot.Task) { Slot = slot.Number };
        var dumps =
            from slot in policy.Dump is null ? [] : slots
            let name = $"{service.FullName}.{slot.Node?.ToString() ?? $"{slot.Number}"}.dump"
            select new VolumeBackupSource(name, name, slot.Task) { IsDump = true, Slot = slot.Number };
        return
        [
            .. volumes
                .Concat(dumps)
                .Concat(FindCopiesWithoutTask(state, service, templates, ready))
                .OrderBy(source => source.Node is null)
                .DistinctBy(source => source.Folder),
        ];
    }

    // A global service has no slot on a node that is drained or down, but its data is still there.
    private static IEnumerable<VolumeBackupSource> FindCopiesWithoutTask(
        Snapshot state,
        Service service,
        IReadOnlyList<string> templates,
        List<ServiceTask> ready
    ) =>
        from node in service.Spec.Mode.IsGlobal ? state.Nodes : []
        where !ready.Exists(task => task.NodeId == node.Id)
        from template in templates
        let name = VolumeNameTemplate.Expand(template, 0, node.Id)
        where state.FindVolume(name)?.FindHome(node.Id) is not null
        select new VolumeBackupSource(name, $"{name}/{node.Name}", Task: null);

    private static IEnumerable<VolumeBackupSource> FindAtHomes(
        Snapshot state,
        Service service,
        VolumeBackupPolicy policy
    ) =>
        from slot in service.Spec.Mode.IsGlobal
            ? state.Nodes.Select(node => (Number: 0, Node: (NodeId?)node.Id))
            : state.GetSlots(service).Union(state.GetSlots(service with { Overrides = ServiceOverrides.None }))
        from template in MountCoverage.GetSaved(service, policy)
        let volume = state.FindVolume(VolumeNameTemplate.Expand(template, slot.Number, slot.Node))
        where volume is { Spec.IsPersistent: true }
        from node in state.IsLocal(volume)
            ? volume.Homes.Select(home => home.Node)
            : volume.Nodes.OrderByDescending(id => CanRead(state, service, volume, id)).Take(1)
        let folder = volume.Homes.Count > 1 ? $"{volume.Name}/{state.GetNodeName(node)}" : volume.Name
        select new VolumeBackupSource(volume.Name, folder, Task: null)
        {
            Slot = slot.Number,
            Node = CanRead(state, service, volume, node) ? node : null,
        };

    private static bool CanRead(Snapshot state, Service service, Volume volume, NodeId id)
    {
        if (state.Find(id) is not { State: NodeState.Ready } node || VolumeProblem.Find(state, volume) is not null)
            return false;

        // A backup must not give a stack the data that the node would refuse to mount for it.
        var mustBePlain = state.FindStack(service.Stack)?.PlainVolumes ?? [];
        return !node.ForeignVolumes.Contains(volume.Name)
            || !mustBePlain.Any(name => VolumeNameTemplate.Matches(name, volume.Name));
    }

    private static string GetFolder(Snapshot state, string volume, ServiceTask? task) =>
        task?.NodeId is { } node && state.FindVolume(volume) is { Homes.Count: > 1 }
            ? $"{volume}/{state.GetNodeName(node)}"
            : volume;
}
