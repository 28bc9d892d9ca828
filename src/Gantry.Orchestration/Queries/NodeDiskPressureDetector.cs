using Gantry.Model.Nodes;

namespace Gantry.Orchestration.Queries;

/// <summary>
/// Decides when the disk of a node's engine is too full for another image. Tasks that run there stay, and tasks that
/// ran there may return. Pure.
/// </summary>
internal static class NodeDiskPressureDetector
{
    public const double FillingShare = 0.85;

    // A worker removes unused images from 85 % on, so a disk this full is full of something else.
    private const double FullShare = 0.95;

    /// <summary>
    /// A full disk counts as free again below this share. The gap is enough for an image, so that log rotation does not
    /// toggle the node's state.
    /// </summary>
    private const double RecoveredShare = 0.9;

    /// <param name="wasFull">The previous result.</param>
    /// <param name="share">See <see cref="GetShare"/>.</param>
    public static bool IsFull(bool wasFull, double share) => share >= (wasFull ? RecoveredShare : FullShare);

    /// <summary>Whether users are warned of the disk.</summary>
    public static bool IsFilling(Node node) => node.IsDiskFull || GetShare(node) >= FillingShare;

    /// <returns>The used share of the space or of the inodes, whichever is higher: from 0 to 1; 0 if it is unknown.</returns>
    public static double GetShare(Node node) =>
        Math.Max(
            node.Facts.DiskBytes > 0 ? Math.Min(1, (double)node.Usage.DiskUsedBytes / node.Facts.DiskBytes) : 0,
            node.Usage.DiskInodeShare ?? 0
        );
}
