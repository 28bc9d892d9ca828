using Gantry.Model.Volumes;

namespace Gantry.Worker.Volumes;

/// <summary>Compares a node's copy of a volume with what the manager has assigned. Pure.</summary>
internal static class VolumeCopyRules
{
    /// <summary>Returns the marker that an existing copy must have now.</summary>
    /// <param name="marker">The current marker of the copy, or null.</param>
    public static VolumeCopy? GetNextMarker(VolumeSpec assigned, VolumeCopy? marker)
    {
        if (assigned.Home is { } home)
            return IsAccepted(home, marker)
                ? CreateCurrent(assigned.Name, home) with
                {
                    Lineage = IsCurrent(home, marker) ? marker!.Lineage : home.Lineage,
                    IsRestored = marker?.IsRestored is true,
                }
                : marker;

        // A manager that was restored from a backup does not know the later generations.
        var copy = marker ?? new VolumeCopy(assigned.Name, 0, VolumeCopyState.Current);
        return copy.State == VolumeCopyState.Current && copy.Generation <= assigned.StaleUpTo
            ? copy with
            {
                State = VolumeCopyState.Stale,
                Kept = null,
            }
            : marker;
    }

    /// <summary>Returns the marker of a copy that was just restored from a backup.</summary>
    public static VolumeCopy GetRestoredMarker(VolumeSpec assigned, VolumeCopy? marker)
    {
        var copy =
            assigned.Home is { } home ? CreateCurrent(assigned.Name, home)
            : assigned.StaleUpTo is not null
                ? new VolumeCopy(assigned.Name, 0, VolumeCopyState.Stale) { IsUnusedRestore = true }
            : new VolumeCopy(assigned.Name, marker?.Generation ?? 0, VolumeCopyState.Current);
        return copy with { IsRestored = true };
    }

    /// <summary>Returns the status to report for an existing copy; null if it is unknown.</summary>
    public static VolumeCopy? Describe(VolumeSpec assigned, VolumeCopy? marker)
    {
        if (assigned.Home is not { } home || IsCurrent(home, marker))
            return marker;
        var state = marker?.State == VolumeCopyState.Incomplete ? VolumeCopyState.Incomplete : VolumeCopyState.Replaced;
        return new VolumeCopy(assigned.Name, Math.Max(home.Generation, marker?.Generation ?? 0), state);
    }

    /// <returns>Null if the volume need not exist.</returns>
    public static VolumeCopy? DescribeMissing(VolumeSpec assigned) =>
        assigned.Home is { State: not VolumeHomeState.New } home
            ? new VolumeCopy(assigned.Name, home.Generation, VolumeCopyState.Missing)
            : null;

    public static VolumeCopy CreateCurrent(string volume, VolumeHome home) =>
        new(volume, home.Generation, VolumeCopyState.Current) { Slots = home.Slots };

    private static bool IsCurrent(VolumeHome home, VolumeCopy? marker) =>
        marker?.State == VolumeCopyState.Current && marker.Generation == home.Generation;

    private static bool IsAccepted(VolumeHome home, VolumeCopy? marker)
    {
        if (IsCurrent(home, marker))
            return true;
        if (home.State is not (VolumeHomeState.New or VolumeHomeState.Chosen) || marker?.Generation >= home.Generation)
            return false;
        return marker is null or { State: VolumeCopyState.Current }
            || (marker.State == VolumeCopyState.Stale && home.State == VolumeHomeState.Chosen);
    }
}
