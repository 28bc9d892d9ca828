namespace Gantry.Model.Volumes;

/// <summary>How the volume of a writable relative mount relates to the files of its project.</summary>
/// <param name="Tree">The digest of the files that were last delivered to it; null if none were.</param>
/// <param name="HasData">Whether its content differs from what was delivered.</param>
public sealed record ProjectVolumeStatus(string? Tree = null, bool HasData = false)
{
    /// <summary>The highest number of a delivery that it has had.</summary>
    public int HighestDelivery { get; init; }

    /// <summary>Differs after each restore or failover; null before the first.</summary>
    public string? RestoreId { get; init; }

    /// <summary>Whether it stands for a file instead of a folder.</summary>
    public bool IsSingleFile { get; init; }
}
