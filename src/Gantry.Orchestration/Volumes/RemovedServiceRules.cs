using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Volumes;

/// <summary>Remembers the storage of removed services, so that a deploy after <c>stack rm</c> is judged like an update. Pure.</summary>
internal static class RemovedServiceRules
{
    /// <summary>Stacks for previews come and go under new names, so a node keeps only the newest entries.</summary>
    private const int MaxPerNode = 50;

    private const string PostgresVariable = "PGDATA";

    /// <summary>Records a service whose last task is gone, in place of an earlier one of its name.</summary>
    public static void Remember(Transaction tx, Service service)
    {
        if (service.OneOffOf is not null || service.FileSpec.Mode.IsJob)
            return;

        var state = tx.State;
        if (FindNode(state, service.Stack, service.Name) is { } earlier)
            tx.Put(earlier with { RemovedServices = ListOthers(earlier, service) });

        var used = MountCoverage
            .GetStorageMounts(service)
            .Where(mount => !mount.ReadOnly && FindHome(state, service, mount) is not null)
            .ToList();
        if (used is not [var first, ..] || tx.State.Find(FindHome(state, service, first)!.Value) is not { } node)
            return;

        var removed = new RemovedService(
            service.Stack,
            service.Name,
            service.Container.Image,
            used.ConvertAll(mount => ToStored(state, mount)),
            service.Container.Environment.GetValueOrDefault(PostgresVariable)
        );
        tx.Put(node with { RemovedServices = [.. ListOthers(node, service).TakeLast(MaxPerNode - 1), removed] });
    }

    /// <summary>Returns the node on which a removed service has left its data; null if none has any.</summary>
    public static Node? FindNode(Snapshot state, string stack, string name) =>
        state.Nodes.FirstOrDefault(node =>
            node.RemovedServices?.Any(old => (old.Stack, old.Name) == (stack, name)) is true
        );

    /// <summary>Returns a removed service, as far as its image and its remaining storage go. The result must not be stored.</summary>
    /// <returns>Null if there was none, or if the stack has a service of that name that stays.</returns>
    public static Service? Find(Snapshot state, string stack, string name)
    {
        if (state.FindService(stack, name) is { } present)
            return present.IsRemoved || state.FindStack(stack) is { IsRemoved: true }
                ? present with
                {
                    IsRemoved = true,
                }
                : null;
        if (FindNode(state, stack, name) is not { } node)
            return null;

        var removed = node.RemovedServices!.First(old => (old.Stack, old.Name) == (stack, name));
        var mounts = removed.Mounts.Where(mount => Exists(node, mount)).ToList();
        var container = new ContainerSpec(removed.Image) { Mounts = mounts };
        if (removed.PostgresFolder is { } folder)
            container = container with { Environment = new Dictionary<string, string> { [PostgresVariable] = folder } };

        var unnamed = mounts.Where(mount =>
            mount.Source == AnonymousVolume.GetNameTemplate($"{stack}_{name}", mount.Target)
        );
        var folders = mounts.Where(mount => mount.Type == MountType.Bind);
        return MountCoverage.ToService(state, stack, new ServiceSpec(name, container)) with
        {
            IsRemoved = true,
            ImageVolumePaths = [.. unnamed.Select(mount => mount.Target)],
            HostFolders = [.. folders.Select(mount => new HostFolder(mount.Source!, Slot: 1, node.Id, node.Name))],
        };
    }

    private static List<RemovedService> ListOthers(Node node, Service service) =>
        [
            .. (node.RemovedServices ?? [])
                .Where(old => (old.Stack, old.Name) != (service.Stack, service.Name))
                .Where(old => old.Mounts.Any(mount => Exists(node, mount))),
        ];

    private static bool Exists(Node node, Mount mount) =>
        mount.Type == MountType.Bind
        || node.GetVolumeNames().Any(name => VolumeNameTemplate.Matches(mount.Source!, name));

    private static NodeId? FindHome(Snapshot state, Service service, Mount mount)
    {
        if (mount.Type == MountType.Bind)
            return service
                .HostFolders?.FirstOrDefault(folder => folder.Path == mount.Source && folder.LeftAt is null)
                ?.Node;

        var volume = state.FindVolume(VolumeNameTemplate.Expand(mount.Source!, slot: 1, node: null));
        return volume?.Homes is [var home, ..] ? home.Node : null;
    }

    private static Mount ToStored(Snapshot state, Mount mount)
    {
        if (mount.Type == MountType.Volume && state.FindMadeVolume(mount.Source!)?.GetBoundFolder() is { } folder)
            return new Mount(MountType.Bind, folder, mount.Target);
        return new Mount(mount.Type, mount.Source, mount.Target)
        {
            Subpath = mount.Subpath,
            ProjectPath = mount.ProjectPath,
        };
    }
}
