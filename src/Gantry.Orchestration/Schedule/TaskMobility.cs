using Gantry.Model.Services;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Schedule;

/// <summary>Decides whether a release or a rebalance may move the tasks of a service to spread them. Pure.</summary>
internal static class TaskMobility
{
    public static bool CanSpread(Snapshot state, Service service) =>
        service.Spec
            is {
                Mode: ServiceMode.Replicated,
                Restart.Condition: not RestartCondition.None,
                NodeLoss: not { Keeps: true },
                Container.SidecarOf: null
            }
        && (service.Spec.Placement.Strategy ?? state.Settings.Scheduling) == SchedulingStrategy.Spread
        && service.ImageVolumePaths.Count == 0
        && !service.Container.Mounts.Any(mount => HasLocalData(state, service, mount))
        && !HostFolderRules.HasFolders(state, service);

    private static bool HasLocalData(Snapshot state, Service service, Mount mount) =>
        mount.Type switch
        {
            MountType.Tmpfs or MountType.Image or MountType.Project => false,
            MountType.Volume => mount.Source is null || state.FindVolume(mount.Source) is not { Spec.IsLocal: false },

            // A single replica may keep its data in one file, and gains nothing from a move.
            MountType.Bind => !mount.ReadOnly && (service.Spec.Replicas <= 1 || IsUnexamined(state, service)),
            MountType.Unrecognized => true,
            _ => throw new ArgumentOutOfRangeException(nameof(mount), mount.Type, "No such mount."),
        };

    private static bool IsUnexamined(Snapshot state, Service service) =>
        HostPaths.GetUnshared(service.Spec).Any()
        && state.GetTasks(service.Id).Any(task => task is { IsInService: true, Observed.LocalFolders: null });
}
