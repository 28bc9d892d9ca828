using Gantry.Cli.Commands.Usage;
using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Cluster.Nodes;

/// <summary>
/// Columns for the load of nodes: usage as last reported by the worker, reservations as the scheduler counts them.
/// </summary>
internal static class NodeLoadTableDefinition
{
    public static TableDefinition<NodeItem> Create() =>
        NodeTableDefinition.Create() with
        {
            Columns =
            [
                new("NAME", (node, _) => node.Name),
                new("STATUS", (node, _) => NodeTableDefinition.FormatStatus(node)),
                new("CPU", (node, _) => $"{node.Usage.CpuShare:0%} of {node.Facts.Cpus}"),
                new("CPU RESERVED", (node, _) => $"{node.Held.CpuNanos / 1e9:0.##}"),
                new("MEMORY", (node, _) =>
                    $"{ByteSizeFormatter.Format(node.Usage.MemoryUsedBytes)} / {ByteSizeFormatter.Format(node.Facts.MemoryBytes)}"
                ),
                new("MEMORY %", (node, _) => FormatShare(node.Usage.MemoryUsedBytes, node.Facts.MemoryBytes)),
                new("MEMORY RESERVED", (node, _) => ByteSizeFormatter.Format(node.Held.MemoryBytes)),
                new("DISK", (node, _) =>
                    $"{ByteSizeFormatter.Format(node.Usage.DiskUsedBytes)} / {ByteSizeFormatter.Format(node.Facts.DiskBytes)}"
                ),
                new("LOAD", (node, _) => $"{node.Usage.LoadOneMinute:0.00}"),
                new("TASKS", (node, _) => $"{node.Tasks}"),
                new("NET IO", (node, _) =>
                    node.Usage.Io is { } io
                        ? ResourceUsageCellFormatter.FormatRates(io.ReceivedBytesPerSecond, io.SentBytesPerSecond)
                        : "-"
                ),
                new("DISK IO", (node, _) =>
                    node.Usage.Io is { } io
                        ? ResourceUsageCellFormatter.FormatRates(io.ReadBytesPerSecond, io.WrittenBytesPerSecond)
                        : "-"
                ),
                new("CPU LAST HOUR", (node, _) => Sparkline.Render(node.CpuLastHour, Math.Max(1, node.Facts.Cpus))),
            ],
            OptionalColumns =
            [
                "CPU LAST HOUR",
                "DISK IO",
                "NET IO",
                "CPU RESERVED",
                "MEMORY RESERVED",
                "MEMORY %",
                "LOAD",
            ],
        };

    private static string FormatShare(long used, long all) => all == 0 ? "-" : $"{(double)used / all:0%}";
}
