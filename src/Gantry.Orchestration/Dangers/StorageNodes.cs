using Gantry.Model.Services;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Schedule.Filters;
using Gantry.Orchestration.Volumes;

namespace Gantry.Orchestration.Dangers;

/// <summary>Finds the names of the nodes on which a service has its storage before a change, and after it. Pure.</summary>
internal static class StorageNodes
{
    public static List<string> FindPresent(StoragePair pair)
    {
        var (state, data) = (pair.Before.State, DataInventory.Read(pair.Before.State));
        var copies = pair
            .Before.FindExisting(pair.Mount.Source!)
            .SelectMany(data.ListOnNodes)
            .Where(copy => copy.Kind == DataCopyKind.Current)
            .Concat(data.ListHostFolders(pair.Old).Where(copy => copy.Subject == pair.Mount.Source));
        var running = state.GetTasks(pair.Old.Id).Where(task => task is { IsLive: true, NodeId: not null });
        return
        [
            .. copies
                .Select(copy => copy.Node!.Name)
                .Union(running.Select(task => state.GetNodeName(task.NodeId!.Value))),
        ];
    }

    /// <returns>Null if the service stays on its present nodes.</returns>
    public static List<string>? FindNext(StoragePair pair)
    {
        var mayReturn = pair.Fate is StorageFate.OtherNode or StorageFate.ExistingStorage && !IsReleased(pair);
        if (mayReturn && FindOtherHomes(pair) is { } homes)
            return homes;
        var requirements = new LoadIndependentNodeRequirements(pair.Next.FileSpec.Placement);
        var allowed = pair.After.State.Nodes.Where(requirements.MeetsConstraints).Select(node => node.Name).ToList();
        return allowed.Intersect(FindPresent(pair)).Any() ? null : allowed;
    }

    /// <summary>Whether a service keeps a host folder, but on another node. The folder, and a volume that is bound to it, may each have their own.</summary>
    public static bool IsChanged(StoragePair pair)
    {
        var isSameMount = pair.Replacement!.Source == pair.Mount.Source;
        if (!pair.IsFolder || (isSameMount && pair.Mount.Type == MountType.Volume))
            return false;
        return IsReleased(pair) || ((pair.Old.IsRemoved || !isSameMount) && FindOtherHomes(pair) is not null);
    }

    /// <summary>Whether the service has used the replacement before, so that its files may be outdated.</summary>
    public static bool IsReturn(StoragePair pair)
    {
        if (pair.Fate == StorageFate.OtherNode)
            return !IsReleased(pair);

        // Only the service itself can have made a volume that is named after its slot.
        var source = pair.Replacement!.Source!;
        return source.StartsWith($"{pair.Old.FullName}.", StringComparison.Ordinal)
            || GetFolders(pair).Any(folder => folder.Path == source)
            || pair.After.State.GetRevisions(pair.Old.Id)
                .SelectMany(revision => revision.Container.Mounts)
                .Any(old => old.Source == source);
    }

    // A constraint rules out the node of a folder that stays mounted.
    private static bool IsReleased(StoragePair pair) =>
        pair.HasSameStorage(pair.Replacement!)
        && HostFolderRules
            .GetMounted(pair.After.State, pair.Old)
            .Any(folder => folder.Path == pair.From && HostFolderRules.IsReleased(pair.After.State, pair.Next, folder));

    // Storage that the service has used before takes it back to that node.
    private static List<string>? FindOtherHomes(StoragePair pair)
    {
        var (state, source) = (pair.After.State, pair.Replacement!.Source!);
        var folders = GetFolders(pair)
            .Where(folder => folder.Path == source && folder.LeftAt is null)
            .Where(folder => !HostFolderRules.IsReleased(state, pair.Next, folder));
        var volumes = DataInventory.Read(state).ListOnNodes(source).Where(copy => copy.Kind == DataCopyKind.Current);
        var homes = folders
            .Select(folder => state.GetNodeName(folder.Node))
            .Union(volumes.Select(copy => copy.Node!.Name))
            .ToList();
        return homes.Except(FindPresent(pair)).Any() ? homes : null;
    }

    // With its first host folder, a service takes over those that an earlier one of its name has left.
    private static IEnumerable<HostFolder> GetFolders(StoragePair pair) =>
        HostFolderRules.FindRetained(pair.After.State, pair.Old) is [_, ..] retained
            ? retained
            : pair.Old.HostFolders ?? [];
}
