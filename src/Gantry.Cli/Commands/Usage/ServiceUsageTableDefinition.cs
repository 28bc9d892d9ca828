using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Usage;

/// <summary>Defines the table of resource usage by service.</summary>
internal static class ServiceUsageTableDefinition
{
    public static TableDefinition<ServiceResourceUsage> Create() =>
        new(
            ApiJsonContext.Default.ServiceResourceUsage,
            usage => usage.Id.ToString(),
            usage => usage.Service,
            [
                new("SERVICE", (usage, _) => usage.Service),
                new("TASKS", (usage, _) => $"{usage.Tasks}"),
                new("CPU", (usage, _) => usage.Latest is { } latest ? $"{latest.CpuCores:0.0%}" : "-"),
                new("MEMORY", (usage, _) =>
                    usage.Latest is { } latest ? ByteSizeFormatter.Format(latest.MemoryBytes) : "-"
                ),
                new("NET IO", (usage, _) =>
                    usage.Latest is { } latest
                        ? ResourceUsageCellFormatter.FormatRates(
                            latest.ReceivedBytesPerSecond,
                            latest.SentBytesPerSecond
                        )
                        : "-"
                ),
                new("DISK IO", (usage, _) =>
                    usage.Latest is { } latest
                        ? ResourceUsageCellFormatter.FormatRates(
                            latest.ReadBytesPerSecond,
                            latest.WrittenBytesPerSecond
                        )
                        : "-"
                ),
                new("REQ/S", (usage, _) => usage.Requests?.FormatRate() ?? "-"),
                new("ERRORS", (usage, _) => usage.Requests?.FormatErrors() ?? "-"),
                new("P50 / P95", (usage, _) => usage.Requests?.FormatLatency() ?? "-"),
                new("CPU LAST HOUR", (usage, _) => ResourceUsageCellFormatter.FormatTrend(usage.CpuLastHour)),
            ],
            new Dictionary<string, FilterKeyDefinition<ServiceResourceUsage>>
            {
                ["id"] = new(usage => [usage.Id.ToString()], FilterMatchMode.Beginning),
                ["name"] = new(usage => [usage.Service], FilterMatchMode.Part),
            }
        )
        {
            OptionalColumns = ["CPU LAST HOUR", "DISK IO", "NET IO", "P50 / P95"],
        };
}
