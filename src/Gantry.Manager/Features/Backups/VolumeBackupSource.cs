using Gantry.Manager.Orchestration.Volumes;
using Gantry.Manager.State;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Model.Volumes;

namespace Gantry.Manager.Features.Backups;

/// <summary>One copy of a volume that a scheduled backup must save. Pure.</summary>
/// <param name="Folder">The volume's name, followed by <c>/NODE</c> if each node has data of its own.</param>
/// <param name="Task">A ready task that mounts the copy; null if there is none.</param>
internal sealed record VolumeBackupSource(string Volume, string Folder, ServiceTask? Task)
{
    public static List<VolumeBackupSource> FindAll(Snapshot state, Service service, VolumeBackupPolicy policy)
    {
        // An earlier revision may have privileges that the author of the backup's command does not.
        var ready = state
            .GetTasks(service.Id)
            .Where(t => t.IsInService && t.Revision == service.Revision && state.Find(t.NodeId!.Value) is not null)
            .ToList();
        var sources =
            from slot in state.GetSlots(service)
            let task = ready.Find(t => t.Slot == slot.Number && (slot.Node is null || t.NodeId == slot.Node))
            from template in policy.Volumes ?? service.GetVolumes(service.Spec.Container)
            let name = VolumeNameTemplate.Expand(template, slot.Number, slot.Node)
            select new VolumeBackupSource(name, GetFolder(state, name, task), task);
        return
        [
            .. sources
                .Concat(FindCopiesWithoutTask(state, service, policy, ready))
                .OrderBy(source => source.Task is null)
                .DistinctBy(source => source.Folder),
        ];
    }

    /// <returns>Why these sources are not a complete backup; null if they are.</returns>
    public static string? FindProblem(Service service, List<VolumeBackupSource> sources)
    {
        if (sources.Count == 0)
            return $"Service {service.FullName} has no volumes. Bind mounts are not backed up.";
        return sources.Find(source => source.Task is null) is { } missing
            ? $"Volume {missing.Folder} was not saved, because no ready and up-to-date task uses it. Run 'gantry explain {service.FullName}'."
            : null;
    }

    // A global service has no slot on a node that is drained or down, but its data is still there.
    private static IEnumerable<VolumeBackupSource> FindCopiesWithoutTask(
        Snapshot state,
        Service service,
        VolumeBackupPolicy policy,
        List<ServiceTask> ready
    ) =>
        from node in service.Spec.Mode.IsGlobal ? state.Nodes : []
        where !ready.Exists(task => task.NodeId == node.Id)
        from template in policy.Volumes ?? service.GetVolumes(service.Spec.Container)
        let name = VolumeNameTemplate.Expand(template, 0, node.Id)
        where state.FindVolume(name)?.FindHome(node.Id) is not null
        select new VolumeBackupSource(name, $"{name}/{node.Name}", Task: null);

    private static string GetFolder(Snapshot state, string volume, ServiceTask? task) =>
        task?.NodeId is { } node && state.FindVolume(volume) is { Homes.Count: > 1 }
            ? $"{volume}/{state.GetNodeName(node)}"
            : volume;
}
