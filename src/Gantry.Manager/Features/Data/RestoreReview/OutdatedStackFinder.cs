using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.RestoreReview;

/// <summary>Finds the stacks whose version in a restored store does not fit their data any more. They stay stopped. Pure.</summary>
internal static class OutdatedStackFinder
{
    /// <returns>By stack: why it stays stopped, and what to do.</returns>
    public static Dictionary<string, string> Find(Snapshot state)
    {
        var newer = state
            .Nodes.SelectMany(node => node.Inventory?.Containers ?? [])
            .Where(container => state.Find(container.TaskId) is null)
            .ToLookup(container => container.Service);
        Dictionary<string, string> found = [];

        // A revision that is not applied has been deployed since the restore.
        foreach (var stack in state.Stacks.Where(stack => !stack.IsRemoved && stack.Revision == stack.AppliedRevision))
        {
            var services = state
                .GetServices(stack.Name)
                .Where(service => !service.IsRemoved && !stack.Stops(service.Name));
            var differences = services.SelectMany(
                service => newer[service.FullName],
                (service, container) => FindDifference(state, service, container)
            );
            if (differences.OfType<string>().FirstOrDefault() is { } difference)
                found[stack.Name] =
                    $"Stack {stack.Name} stays stopped, because {difference}. Deploy its current files.";
        }

        return found;
    }

    private static string? FindDifference(Snapshot state, Service service, InventoryContainer running)
    {
        var spec = service.Container;
        var folders = HostPaths.GetWritable(spec).Where(path => !path.Contains("{{", StringComparison.Ordinal));
        var left = StorageSharing
            .GetWritableVolumes(service.Spec)
            .Where(volume => state.FindVolume(volume)?.Spec.IsPersistent is not false)
            .Concat(folders.Select(path => path.TrimEnd('/')))
            .FirstOrDefault(place =>
                !running.Storage!.Any(used => VolumeNameTemplate.Matches(place, used.TrimEnd('/')))
            );
        if (left is not null)
            return $"{service.FullName} has {left} in the backup, which its running container no longer mounts";

        var identity = state.FindRevision(service.Id, service.Revision)?.ImageIdentity;
        if (MountCoverage.GetDatabaseMounts(service).Any() && !HasImage(running, spec.Image, identity))
            return $"{service.FullName} now runs {running.Image}, and {spec.Image} from the backup may not be able to read its data";
        return null;
    }

    private static bool HasImage(InventoryContainer running, string name, string? identity) =>
        running.Image == name || (identity is not null && (running.Image == identity || running.ImageId == identity));
}
