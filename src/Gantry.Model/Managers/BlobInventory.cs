namespace Gantry.Model.Managers;

/// <summary>The blobs of the cluster's registry that a follower has on its disk.</summary>
public sealed record BlobInventory(IReadOnlyList<string> Digests);
