using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Usage;

/// <summary>Defines the table of resource usage by task.</summary>
internal static class TaskUsageTableDefinition
{
    public static TableDefinition<TaskResourceUsage> Create() =>
        new(
            ApiJsonContext.Default.TaskResourceUsage,
            usage => usage.Task,
            usage => usage.Task,
            [
                new("TASK", (usage, _) => usage.Task),
                new("NODE", (usage, _) => usage.Node),
                new("CPU", (usage, _) => $"{usage.CpuShare:0.0%}"),
                new("MEMORY", (usage, _) => ByteSizeFormatter.Format(usage.MemoryBytes)),
                new("LIMIT", (usage, _) =>
                    usage.MemoryLimitBytes == 0 ? "-" : ByteSizeFormatter.Format(usage.MemoryLimitBytes)
                ),
                new("MEMORY %", FormatMemoryShare),
                new("PIDS", (usage, _) => $"{usage.Pids}"),
                new("NET IO", (usage, _) =>
                    usage.Io is { } io
                        ? ResourceUsageCellFormatter.FormatRates(io.ReceivedBytesPerSecond, io.SentBytesPerSecond)
                        : "-"
                ),
                new("DISK IO", (usage, _) =>
                    usage.Io is { } io
                        ? ResourceUsageCellFormatter.FormatRates(io.ReadBytesPerSecond, io.WrittenBytesPerSecond)
                        : "-"
                ),
            ],
            new Dictionary<string, FilterKeyDefinition<TaskResourceUsage>>
            {
                ["task"] = new(usage => [usage.Task]),
                ["node"] = new(usage => [usage.Node]),
            }
        )
        {
            OptionalColumns = ["DISK IO", "NET IO", "PIDS"],
        };

    private static string FormatMemoryShare(TaskResourceUsage usage, TableCellContext<TaskResourceUsage> cell) =>
        usage.MemoryLimitBytes == 0 ? "-" : $"{(double)usage.MemoryBytes / usage.MemoryLimitBytes:0.0%}";
}
