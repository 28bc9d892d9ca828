using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.Model.Nodes;
using Gantry.Model.Volumes;

namespace Gantry.Manager.Orchestration.Volumes;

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

    /// <summary>Returns the names of the node's volumes that are stale, or were set aside.</summary>
    public static IEnumerable<string> FindAll(Snapshot state, Node node) =>
        node
            .VolumeCopies.Where(copy => copy.State == VolumeCopyState.Stale)
            .Select(copy => copy.Name)
            .Union((node.MadeVolumes ?? []).Select(volume => volume.Name).Where(name => IsSetAside(state, name)));

    /// <returns>Null if the node has no such kept copy.</returns>
    public static KeptCopyItem? Describe(Snapshot state, Node node, string name)
    {
        var marker = node.FindMarker(name);
        if (
            marker?.State != VolumeCopyState.Stale
            && !(IsSetAside(state, name) && node.GetVolumeNames().Contains(name))
        )
            return null;
        var isOtherLineage = FindOriginal(state, name)?.HasOtherLineage(marker?.Lineage) is true;
        return new KeptCopyItem(node.Name, marker?.Kept?.Bytes, isOtherLineage, FindExpiry(state, node, name));
    }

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

    private static bool IsSetAside(Snapshot state, string name) =>
        SetAsideVolumeName.FindOriginal(name) is not null && state.FindVolume(name) is null;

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
