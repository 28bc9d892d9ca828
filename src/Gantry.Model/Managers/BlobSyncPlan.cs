namespace Gantry.Model.Managers;

/// <summary>What a follower does next, so that it and the leader both have all blobs. Each entry is a digest.</summary>
/// <param name="Download">The follower lacks these.</param>
/// <param name="Upload">The leader lacks these, because they were pushed before its term.</param>
/// <param name="Delete">No image uses these any more.</param>
public sealed record BlobSyncPlan(
    IReadOnlyList<string> Download,
    IReadOnlyList<string> Upload,
    IReadOnlyList<string> Delete
);
