using Gantry.Model.Nodes;

namespace Gantry.Worker.ContainerLogs;

/// <summary>Limits the logs that a node keeps of removed containers. Sizes are those after compression.</summary>
/// <param name="MaxAge">Counts from the removal. Zero keeps nothing.</param>
internal sealed record LogRetention(TimeSpan MaxAge, long NodeBytes, long ServiceBytes)
{
    // Below the share at which images are removed and users are warned, so that logs go first.
    private const double FillingShare = 0.8;

    // Dropping the few lines of a crash would not help a disk that is filled by something else.
    private const double NegligibleShare = 0.001;

    public static LogRetention Default { get; } = new(TimeSpan.FromDays(7), 1L << 30, 100L << 20);

    public bool IsEnabled => MaxAge > TimeSpan.Zero;

    /// <summary>Returns how many bytes all kept logs may have on a disk.</summary>
    /// <param name="usedBytes">Includes <paramref name="keptBytes"/>.</param>
    public long GetBudget(long keptBytes, long usedBytes, long diskBytes) =>
        diskBytes - usedBytes < DiskBudget.Background.GetReserve(diskBytes)
            ? 0
            : Math.Min(
                NodeBytes,
                (long)Math.Max((diskBytes * FillingShare) - usedBytes + keptBytes, diskBytes * NegligibleShare)
            );

    /// <summary>Returns the logs to drop: always the oldest of the service that has the most bytes.</summary>
    public List<KeptLog> FindSurplus(IReadOnlyList<KeptLog> logs, long budgetBytes)
    {
        var services = new PriorityQueue<Queue<KeptLog>, long>(Comparer<long>.Create((x, y) => y.CompareTo(x)));
        foreach (var service in logs.Where(log => log.Bytes > 0).GroupBy(log => log.Owner.ServiceKey))
            services.Enqueue(new(service.OrderBy(log => log.Last)), service.Sum(log => log.Bytes));

        var total = logs.Sum(log => log.Bytes);
        var surplus = new List<KeptLog>();
        while (services.TryDequeue(out var largest, out var bytes) && (bytes > ServiceBytes || total > budgetBytes))
        {
            var oldest = largest.Dequeue();
            surplus.Add(oldest);
            total -= oldest.Bytes;
            services.Enqueue(largest, bytes - oldest.Bytes);
        }

        return surplus;
    }
}
