using Gantry.Model.Volumes;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.RestoreReview;

/// <summary>Finds where the data of a volume went after a backup was made: the newest generation wins. Pure.</summary>
internal static class RestoredVolumeDecision
{
    /// <returns>The same object if no node has a newer copy than the backup knows.</returns>
    public static Volume AdoptNewerCopies(Snapshot state, Volume volume) =>
        state
            .FindCopies(volume.Name)
            .Where(copy => copy.IsNewerThan(volume))
            .OrderBy(copy => copy.Generation)
            .Aggregate(volume, (next, copy) => Adopt(state, next, copy));

    private static Volume Adopt(Snapshot state, Volume volume, NodeVolumeCopy copy)
    {
        // A copy for other slots is not a move: the service has gained a replica with data of its own.
        var isPerNode = state.FindUses(volume.Name).Exists(use => use.IsPerNode);
        var replaced = volume.Homes.Where(home =>
            home.Slots.Intersect(copy.Slots).Any()
            || (!isPerNode && state.Find(home.Node)?.FindMarker(volume.Name)?.State != VolumeCopyState.Current)
        );
        volume = replaced.Aggregate(volume, (next, home) => next.MarkStale(home.Node));

        // The home keeps the generation of the copy, so that its node accepts it unchanged.
        return (volume with { Generation = copy.Generation - 1 }).AddHome(
            copy.Node.Id,
            VolumeHomeState.Confirmed,
            copy.Slots
        );
    }
}
