using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.Backups;

/// <summary>One copy of a volume, one host folder or one dump, that a scheduled backup must save. Pure.</summary>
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
                : $"Service {service.FullName} has no volumes. Of bind mounts, only that of a database is backed up.";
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
        var volumes = new List<VolumeBackupSource>();
        var dumps = new List<VolumeBackupSource>();
        foreach (var (slot, node) in state.GetSlots(service))
        {
            var task = ready.Find(t => t.Slot == slot && (node is null || t.NodeId == node));
            foreach (var template in templates)
            {
                var name = VolumeNameTemplate.Expand(template, slot, node);
                volumes.Add(
                    new VolumeBackupSource(name, GetFolder(state, service, name, task?.NodeId), task) { Slot = slot }
                );
            }

            if (policy.Dump is null)
                continue;
            var dump = node is null ? $"{service.FullName}.{slot}.dump" : $"{service.FullName}.{node}.dump";
            dumps.Add(new VolumeBackupSource(dump, dump, task) { IsDump = true, Slot = slot });
        }

        var all = volumes.Concat(dumps).Concat(FindCopiesWithoutTask(state, service, templates, ready));
        return [.. all.OrderBy(source => source.Node is null).DistinctBy(source => source.Folder)];
    }

    // A global service has no slot on a node that is drained or down, but its data is still there.
    private static IEnumerable<VolumeBackupSource> FindCopiesWithoutTask(
        Snapshot state,
        Service service,
        IReadOnlyList<string> templates,
        List<ServiceTask> ready
    )
    {
        if (!service.Spec.Mode.IsGlobal)
            yield break;
        foreach (var node in state.Nodes.Where(node => !ready.Exists(task => task.NodeId == node.Id)))
        {
            foreach (var template in templates)
            {
                var name = VolumeNameTemplate.Expand(template, slot: 0, node.Id);
                if (state.FindVolume(name)?.FindHome(node.Id) is not null)
                    yield return new VolumeBackupSource(name, $"{name}/{node.Name}", Task: null);
            }
        }
    }

    private static List<VolumeBackupSource> FindAtHomes(Snapshot state, Service service, VolumeBackupPolicy policy)
    {
        var sources = new List<VolumeBackupSource>();
        foreach (var (slot, node) in GetSlotsWithData(state, service))
        {
            foreach (var template in MountCoverage.GetSaved(service, policy))
            {
                sources.AddRange(FindHostFolders(state, service, template, slot));
                var volume = state.FindVolume(VolumeNameTemplate.Expand(template, slot, node));
                if (volume is { Spec.IsPersistent: true })
                    sources.AddRange(FindCopies(state, service, volume, slot));
            }
        }

        return sources;
    }

    /// <summary>Also returns the slots that the service has only by its file, and those of nodes without a task.</summary>
    private static IEnumerable<(int Number, NodeId? Node)> GetSlotsWithData(Snapshot state, Service service)
    {
        if (service.Spec.Mode.IsGlobal)
            return state.Nodes.Select(node => (0, (NodeId?)node.Id));
        var unscaled = service with { Overrides = ServiceOverrides.None };
        return state.GetSlots(service).Union(state.GetSlots(unscaled));
    }

    private static IEnumerable<VolumeBackupSource> FindHostFolders(
        Snapshot state,
        Service service,
        string path,
        int slot
    ) =>
        from folder in service.HostFolders ?? []
        where folder.Path == path && folder.Slot == slot && folder.LeftAt is null
        let name = folder.ExpandPath()
        select new VolumeBackupSource(name, GetFolder(state, service, name, folder.Node), Task: null)
        {
            Slot = slot,
            Node = state.Find(folder.Node) is { State: NodeState.Ready } ? folder.Node : null,
        };

    private static IEnumerable<VolumeBackupSource> FindCopies(Snapshot state, Service service, Volume volume, int slot)
    {
        // All nodes see the same files in a shared volume.
        var nodes = state.IsLocal(volume)
            ? volume.Homes.Select(home => home.Node)
            : volume.Nodes.OrderByDescending(id => CanRead(state, service, volume, id)).Take(1);
        foreach (var node in nodes)
        {
            var folder = volume.Homes.Count > 1 ? $"{volume.Name}/{state.GetNodeName(node)}" : volume.Name;
            yield return new VolumeBackupSource(volume.Name, folder, Task: null)
            {
                Slot = slot,
                Node = CanRead(state, service, volume, node) ? node : null,
            };
        }
    }

    private static bool CanRead(Snapshot state, Service service, Volume volume, NodeId id)
    {
        if (state.Find(id) is not { State: NodeState.Ready } node || VolumeProblem.Find(state, volume) is not null)
            return false;

        // A backup must not give a stack the data that the node would refuse to mount for it.
        var mustBePlain = state.FindStack(service.Stack)?.PlainVolumes ?? [];
        return !node.ForeignVolumes.Contains(volume.Name)
            || !mustBePlain.Any(name => VolumeNameTemplate.Matches(name, volume.Name));
    }

    private static string GetFolder(Snapshot state, Service service, string volume, NodeId? node)
    {
        var folders = (service.HostFolders ?? []).Where(folder =>
            folder.LeftAt is null && folder.ExpandPath() == volume
        );
        var copies = state.FindVolume(volume)?.Homes.Count ?? folders.DistinctBy(folder => folder.Node).Count();
        return node is { } id && copies > 1 ? $"{volume}/{state.GetNodeName(id)}" : volume;
    }
}
