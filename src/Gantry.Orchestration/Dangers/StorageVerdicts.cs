using Gantry.Model.Api;
using Gantry.Model.Services;
using Gantry.Orchestration.Volumes;

namespace Gantry.Orchestration.Dangers;

/// <summary>Decides what follows from each pair of <see cref="StorageComparison"/>. Pure.</summary>
internal static class StorageVerdicts
{
    /// <summary>Returns the deployed volumes that their services would no longer get at the same path.</summary>
    public static IEnumerable<StoragePair> FindSwitches(DeclaredStack before, DeclaredStack after) =>
        StorageComparison.Compare(before, after).Where(pair => Judge(pair).Volume != VolumeVerdict.Stays);

    /// <summary>Returns those of <see cref="FindSwitches"/> that only cause a warning.</summary>
    public static IEnumerable<StoragePair> FindWarnings(DeclaredStack before, DeclaredStack after) =>
        StorageComparison.Compare(before, after).Where(pair => Judge(pair).Volume == VolumeVerdict.Warning);

    public static IEnumerable<SuspectedDanger> FindDangers(DeclaredStack before, DeclaredStack after)
    {
        foreach (var pair in StorageComparison.Compare(before, after))
        {
            var (volume, comparesFiles) = Judge(pair);
            foreach (var name in volume == VolumeVerdict.StartsEmpty ? pair.Volumes : [])
                yield return new(Danger.EmptyStart, name, StorageMessages.DescribeEmptyStart(pair, name))
                {
                    NeedsData = true,
                };
            if (comparesFiles && CreateChange(pair) is { } change)
                yield return CreateDanger(pair, change, StorageMessages.DescribeChange(pair, change));
            if (DataFolderRules.FindMove(pair) is { } move)
                yield return move;
        }
    }

    /// <summary>Judges a deploy that gives a service a relative mount without files.</summary>
    /// <returns>Null if the service has no storage at that path, or keeps it.</returns>
    public static SuspectedDanger? FindLeftStorage(DeclaredStack before, ServiceSpec next, Mount empty)
    {
        if (before.FindLatest(next.Name) is not { } old)
            return null;

        // The resolver of relative mounts refuses to leave a deployed host folder, whatever it has.
        var mount = MountCoverage
            .GetStorageMounts(old)
            .Where(mount => !mount.ReadOnly && (mount.Type == MountType.Volume || old.IsRemoved))
            .FirstOrDefault(mount => mount.Target.TrimEnd('/') == empty.Target.TrimEnd('/'));
        if (mount is null || mount.ProjectPath == empty.ProjectPath || next.Container.MountsVolume(mount.Source!))
            return null;

        var after = before with { Services = [MountCoverage.ToService(before.State, before.Name, next)] };
        var pair = new StoragePair(before, after, old, mount, after.Services[0]) { Fate = StorageFate.NewStorage };
        return CreateChange(pair) is { } change
            ? CreateDanger(pair, change, StorageMessages.DescribeLoss(pair, change.From))
            : null;
    }

    /// <returns>What follows for a deployed volume from the names alone, and whether the nodes compare the files.</returns>
    private static (VolumeVerdict Volume, bool ComparesFiles) Judge(StoragePair pair)
    {
        var needsFiles = !pair.IsDeployedVolume || pair.IsFolder;
        var (volume, comparesFiles) = pair.Fate switch
        {
            StorageFate.Same => (VolumeVerdict.Stays, false),
            StorageFate.OtherPath => (VolumeVerdict.Warning, false),
            StorageFate.OtherNode => (VolumeVerdict.Stays, true),
            StorageFate.Unmounted => (JudgeLeftVolume(pair), needsFiles && IsStillDatabase(pair)),
            StorageFate.Memory => (pair.MountAtPath is null ? JudgeLeftVolume(pair) : VolumeVerdict.Stays, true),
            StorageFate.NewStorage => (JudgeLeftVolume(pair), needsFiles),
            StorageFate.ExistingStorage => (JudgeLeftVolume(pair), true),
            StorageFate.ProjectFiles or StorageFate.Unknown or _ => (JudgeLeftVolume(pair), false),
        };
        var hasVolume = volume != VolumeVerdict.Stays && pair.IsDeployedVolume && pair.Volumes.Count > 0;
        return (hasVolume ? volume : VolumeVerdict.Stays, comparesFiles);
    }

    private static VolumeVerdict JudgeLeftVolume(StoragePair pair)
    {
        // Only the resolver of relative mounts knows whether the request replaces their files.
        var isRelative = pair.MountAtPath is { } next && (pair.Mount.IsProjectVolume() || next.Tree is not null);
        var isDeliberate = (isRelative && !pair.IsUnnamed) || (pair.IsGivenUp && !pair.IsKnownDatabase);
        var isEmpty =
            pair.MountAtPath is null
            || (pair.To is { } to && !StorageChange.IsFolder(to) && pair.After.WouldCreate(to));
        return isEmpty && !isDeliberate ? VolumeVerdict.StartsEmpty : VolumeVerdict.Warning;
    }

    // After a removal, the name of a service may stand for another program.
    private static bool IsStillDatabase(StoragePair pair) =>
        pair.IsKnownDatabase
        && (
            !pair.Old.IsRemoved
            || DatabaseImage.GetName(pair.Old.Container) == DatabaseImage.GetName(pair.Next.Container)
        );

    /// <returns>Null if the mount holds no data, or no node can tell what it has.</returns>
    private static StorageChange? CreateChange(StoragePair pair)
    {
        if (pair.From is not { } from || !MayHoldData(pair))
            return null;
        if (!pair.IsFolder && pair.Before.FindExisting(from) is [var only])
            from = only;

        var change = new StorageChange(from, To: null, StorageNodes.FindPresent(pair))
        {
            IsKnownDatabase = pair.IsKnownDatabase,
            IsGivenUp = pair.IsGivenUp,
            FollowsRemoval = pair.Old.IsRemoved,
            NextNodes = StorageNodes.FindNext(pair),
        };
        if (pair.Fate is not (StorageFate.OtherNode or StorageFate.ExistingStorage))
            return change;
        return change with
        {
            To = pair.Fate == StorageFate.OtherNode ? from : pair.To,
            KeepsLayout = pair.Fate == StorageFate.ExistingStorage && DataFolderRules.KeepsLayout(pair),
            IsReturn = StorageNodes.IsReturn(pair),
        };
    }

    private static bool MayHoldData(StoragePair pair)
    {
        if (!pair.IsKnownDatabase && HostPaths.IsDisposable(pair.Path))
            return false;

        // The resolver of relative mounts judges the volumes of those that are deployed.
        if (pair.Mount.Type == MountType.Volume)
            return pair.Old.IsRemoved || !pair.Mount.IsProjectVolume();
        var spec = pair.Old.FileSpec;
        return HostPaths
            .GetWritable(spec.Container)
            .Except(spec.Placement.SharedFolders ?? [])
            .Contains(pair.Mount.Source);
    }

    private static SuspectedDanger CreateDanger(StoragePair pair, StorageChange change, string message) =>
        new(Danger.EmptyStart, pair.IsFolder ? pair.Mount.Source! : change.From, message) { Change = change };

    private enum VolumeVerdict
    {
        Stays,
        Warning,

        /// <summary>A danger, unless the nodes say that the volume is empty.</summary>
        StartsEmpty,
    }
}
