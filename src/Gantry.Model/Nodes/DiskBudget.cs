namespace Gantry.Model.Nodes;

/// <summary>How much of a disk some work must leave free: a share of it, up to a limit. See decision 0096.</summary>
/// <param name="Divisor">10 stands for a tenth of the disk.</param>
public sealed record DiskBudget(int Divisor, long MaxReserveBytes)
{
    /// <summary>For all that can wait: backups, standby copies, pushes to the registry, build caches, previews and kept logs.</summary>
    public static readonly DiskBudget Background = new(Divisor: 10, 10L << 30);

    /// <summary>For what makes a service run: its images and files, and the moves and restores of its volumes.</summary>
    public static readonly DiskBudget Deploy = new(Divisor: 20, 1L << 30);

    /// <summary>For the cluster's own backup, and for short-lived or tiny files.</summary>
    public static readonly DiskBudget State = new(Divisor: 40, 256L << 20);

    public long GetReserve(long diskBytes) => Math.Min(diskBytes / Divisor, MaxReserveBytes);

    /// <summary>Whether the disk of a node's engine has no room for such work. False if its size is unknown.</summary>
    public bool IsUsedUp(Node node) =>
        node.Facts.DiskBytes > 0 && node.Facts.DiskBytes - node.Usage.DiskUsedBytes < GetReserve(node.Facts.DiskBytes);
}
