namespace Gantry.Model.Api;

/// <summary>The disk usage of volumes, collected from the nodes.</summary>
/// <param name="Items">One for each volume and node.</param>
/// <param name="Missing">Names of nodes that did not answer.</param>
public sealed record VolumeDiskUsageResponse(
    IReadOnlyList<Volumes.VolumeDiskUsage> Items,
    IReadOnlyList<string> Missing
);
