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

    /// <summary>Where it is saved from; null if it cannot be saved now.</summary>
    public NodeId? Node
    {
        get => field ?? Task?.NodeId;
        init;
    }

    public static List<VolumeBackupSource> FindAll(Snapshot state, Service service, VolumeBackupPolicy policy)
    {
        // An earlier revision may have privileges that the author of the backup's command does not.
        var ready = state
            .GetTasks(service.Id)
            .Where(t => t.IsInService && t.Revision == service.Revision && state.Find(t.NodeId!.Value) is not null)
            .ToList();
        var templates = policy.Volumes ?? (policy.Dump is null ? [.. service.GetVolumes(service.Spec.Container)] : []);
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
            select new VolumeBackupSource(name, GetFolder(state, name, slot.Task), slot.Task)
            {
                // Between its runs, a job has no task.
                Node = service.FileSpec.Mode.IsJob ? FindOnlyHome(state, name) : null,
            };
        var dumps =
            from slot in policy.Dump is null ? [] : slots
            let name = $"{service.FullName}.{slot.Node?.ToString() ?? $"{slot.Number}"}.dump"
            select new VolumeBackupSource(name, name, slot.Task) { IsDump = true };
        return
        [
            .. volumes
                .Concat(dumps)
                .Concat(FindCopiesWithoutTask(state, service, templates, ready))
                .OrderBy(source => source.Node is null)
                .DistinctBy(source => source.Folder),
        ];
    }

    /// <returns>Why these sources are not a complete backup; null if they are.</returns>
    public static string? FindProblem(Service service, List<VolumeBackupSource> sources)
    {
        if (sources.Count == 0)
            return $"Service {service.FullName} has no volumes. Bind mounts are not backed up.";
        return sources.Find(source => source.Node is null) is { } missing
            ? $"Volume {missing.Folder} was not saved, because no ready and up-to-date task uses it. Run 'gantry explain {service.FullName}'."
            : null;
    }

    /// <summary>Returns the names of the volumes that its data comes from.</summary>
    public IEnumerable<string> GetOrigins(Snapshot state) => IsDump ? state.GetUses(Task!).Select(use => use.Volume.Name) : [Volume];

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

    private static NodeId? FindOnlyHome(Snapshot state, string volume) =>
        state.FindVolume(volume)?.Homes is [var home] && state.Find(home.Node)?.State == NodeState.Ready
            ? home.Node
            : null;

    private static string GetFolder(Snapshot state, string volume, ServiceTask? task) =>
        task?.NodeId is { } node && state.FindVolume(volume) is { Homes.Count: > 1 }
            ? $"{volume}/{state.GetNodeName(node)}"
            : volume;
}
