using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Jobs;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.Volumes;

/// <summary>Defines the watchable lists for volumes, and the changes that affect them.</summary>
internal static class VolumeLists
{
    public static WatchableList<VolumeItem> Create() =>
        new(
            VolumeItemMapper.GetAll,
            item => item.Name,
            VolumeItemMapper.Find,
            (state, change) =>
                change switch
                {
                    ObjectChange.Of<Model.Volumes.Volume> { Latest: var volume }
                        when !VolumeItemMapper.IsRemovedCopy(state, volume) => [volume.Name],
                    ObjectChange.Of<Model.Backups.VolumeBackup> { Latest.Stack: var stack } => state
                        .GetServices(stack)
                        .SelectMany(service => GetMountedVolumes(state, service)),
                    ObjectChange.Of<JobRun> { Latest: { HasFinished: true } run } => GetMountedVolumes(
                        state,
                        state.Find(run.ServiceId)
                    ),
                    ObjectChange.Of<Service> service => GetMountedVolumes(state, service.Old)
                        .Union(GetMountedVolumes(state, service.New)),
                    ObjectChange.Of<Node> node
                        when !ReferenceEquals(node.Old?.MadeVolumes, node.New?.MadeVolumes)
                            || !ReferenceEquals(node.Old?.VolumeCopies, node.New?.VolumeCopies) => GetVolumes(
                            state,
                            node.Old
                        )
                        .Union(GetVolumes(state, node.New)),
                    _ => [],
                }
        )
        {
            PartFor = (_, item, caller) => caller.CanSee(item.Stack) ? item : null,
        };

    private static IEnumerable<string> GetMountedVolumes(Snapshot state, Service? service) =>
        (service?.GetVolumes(service.Spec.Container) ?? []).SelectMany(name =>
            state.Volumes.Select(v => v.Name).Where(volume => Model.Volumes.VolumeNameTemplate.Matches(name, volume))
        );

    private static IEnumerable<string> GetVolumes(Snapshot state, Node? node)
    {
        if (node is null)
            return [];
        var names = (node.MadeVolumes ?? [])
            .Select(made => made.Name)
            .Union(node.VolumeCopies.Select(copy => copy.Name));
        return names.Select(name => VolumeItemMapper.GetListedName(state, node, name));
    }
}
