using Gantry.Model.Nodes;
using Gantry.Model.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Volumes;

/// <summary>A local volume that a node has reported, also if the node is down now.</summary>
/// <param name="Marker">Null if Gantry has never used this copy.</param>
internal sealed record NodeVolumeCopy(Node Node, VolumeCopy? Marker)
{
    /// <summary>Whether the copy's node knows of no newer data.</summary>
    public bool IsUsable => Marker is null or { State: VolumeCopyState.Current };

    public long Generation => Marker?.Generation ?? 0;

    public IReadOnlyList<string> Slots => Marker?.Slots ?? [];

    /// <summary>
    /// Whether the copy became a home later than the store knows, because the store was restored from a backup.
    /// </summary>
    public bool IsNewerThan(Volume volume) => IsUsable && Generation > volume.Generation;

    /// <summary>Whether it was the home on a node that was removed, and whose machine has joined again.</summary>
    public bool IsFormerHome(Snapshot state, Volume volume) =>
        volume.Homes.Any(home => Matches(home) && state.Find(home.Node) is null);

    /// <summary>Returns the name of its node, with a note if the volume's current data does not come from it.</summary>
    public string Describe(Volume volume) =>
        volume.HasOtherLineage(Marker?.Lineage) ? $"{Node.Name} (another lineage)" : Node.Name;

    public bool Matches(VolumeHome home) => IsUsable && Generation == home.Generation;
}
