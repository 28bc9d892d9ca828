using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Orchestration.Volumes;

/// <summary>
/// Docker fills an empty volume from the image of the first container that is created with it. Compose creates containers in the
/// order of <c>depends_on</c>, so a new volume gets the files of the dependency. Pure.
/// </summary>
internal static class VolumeFillOrder
{
    /// <summary>Whether the container of a task that waits for its start must not be created yet.</summary>
    public static bool MustWait(Snapshot state, ServiceTask task) =>
        task is { Desired: DesiredTaskState.Ready, State: TaskState.Assigned }
        && state.Find(task.ServiceId) is { Spec.DependsOn.Count: > 0 } service
        && state.GetUses(task).Any(use => !use.IsPerNode && IsLeftToDependency(state, service, use.Volume.Name));

    private static bool IsLeftToDependency(Snapshot state, Service service, string volume)
    {
        var users = DependencyFinder
            .FindAll(service.Name, name => state.FindService(service.Stack, name)?.Spec)
            .Select(name => state.FindService(service.Stack, name))
            .OfType<Service>()
            .Where(dependency => !dependency.IsRemoved && dependency.Container.GetVolumeNames().Contains(volume))
            .ToList();
        var (own, theirs) = (state.GetTasks(service.Id), users.SelectMany(user => state.GetTasks(user.Id)));
        if (users.Count == 0 || theirs.Concat(own).Any(task => task.Observed.ContainerId is not null && Mounts(task)))
            return false;

        // In an update, wait only for a task that exists. Otherwise a dependency without tasks would block the update.
        return !own.Any(task => task.State == TaskState.Running) || theirs.Any(task => task.IsLive && Mounts(task));

        bool Mounts(ServiceTask task) => state.GetUses(task).Any(use => use.Volume.Name == volume);
    }
}
