using Gantry.Model.Backups;
using Gantry.Model.Nodes;
using Gantry.Model.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Volumes;

/// <summary>Finds the copies that no task uses, and decides when they expire. Pure. See decision 0069.</summary>
/// <remarks>
/// <list type="number">
/// <item>Only a copy that the home supersedes expires. That is what a move has left behind.</item>
/// <item>It stays for a week, and then for as long as the home is not in service, or its backups have shrunk.</item>
/// <item>A volume that Gantry did not create, or that a stack names, never expires.</item>
/// </list>
/// </remarks>
internal static class KeptCopyRules
{
    private static readonly TimeSpan Lifetime = TimeSpan.FromDays(7);

    /// <summary>Returns the stale and kept copies of a node, once it knows them as such.</summary>
    public static IEnumerable<DataCopy> FindAll(Snapshot state, Node node) =>
        DataInventory
            .Read(state)
            .OnNodes.Where(copy => copy.Node!.Id == node.Id)
            .Where(copy =>
                copy.Kind == DataCopyKind.Kept
                    ? !node.ForeignVolumes.Contains(copy.Name)
                    : node.FindMarker(copy.Name)?.State == VolumeCopyState.Stale
            );

    /// <returns>The earliest time at which the copy is deleted; null if only a user may delete it.</returns>
    public static DateTimeOffset? FindExpiry(Snapshot state, Node node, string name) =>
        FindSuccessor(state, node, name) is null ? null : node.FindMarker(name)!.Kept!.Since + Lifetime;

    public static bool HasExpired(Snapshot state, Node node, string name, DateTimeOffset now)
    {
        if (!(FindExpiry(state, node, name) <= now))
            return false;
        var (volume, home) = (FindOriginal(state, name)!, FindSuccessor(state, node, name)!);
        var isInService =
            state.Find(home.Node)?.State == NodeState.Ready
            && state.FindHolders(home.Node, [volume]).Any(task => task.IsInService);
        var hasShrunk = state
            .GetAll<VolumeBackup>()
            .Any(backup => backup.PrecedesShrink && backup.Lineages?.ContainsKey(volume.Name) is true);
        return isInService
            && !hasShrunk
            && volume.Move is not { IsActive: true }
            && VolumeProblem.Find(state, volume) is null;
    }

    private static Volume? FindOriginal(Snapshot state, string name) =>
        state.FindVolume(name) ?? state.FindVolume(SetAsideVolumeName.FindOriginal(name) ?? name);

    private static VolumeHome? FindSuccessor(Snapshot state, Node node, string name)
    {
        if (
            node.FindMarker(name) is not { Kept: { Digest: not null } kept } marker
            || node.ForeignVolumes.Contains(name)
        )
            return null;
        if (state.FindVolume(name) is { } recorded && !recorded.StaleNodes.Contains(node.Id))
            return null;
        return FindOriginal(state, name)
            ?.Homes.FirstOrDefault(home =>
                home.State == VolumeHomeState.Confirmed
                && home.Generation > marker.Generation
                && new DataVersion(marker.Lineage, kept.Since).IsSupersededBy(DataVersion.OfHome(home.Lineage))
            );
    }
}
