using Gantry.Model.Ids;

namespace Gantry.Model.NodeOperations;

/// <summary>The outcome of the attempt to copy the volumes of a stack at one moment. See decision 0072.</summary>
/// <param name="TakenAt">The copies have everything that was written before.</param>
/// <param name="Volumes">The copies that the nodes hold; empty if the attempt failed.</param>
/// <param name="Problem">Why it failed; null if it did not.</param>
public sealed record StackSnapshot(
    DateTimeOffset TakenAt,
    IReadOnlyList<SnapshotVolume> Volumes,
    string? Problem = null
);

/// <summary>A volume on one node.</summary>
public sealed record SnapshotVolume(NodeId Node, string Name);
