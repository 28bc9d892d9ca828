using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Usage;

/// <summary>Formats usage over time for a table cell.</summary>
internal static class ResourceUsageCellFormatter
{
    /// <summary>Formats inbound and outbound rates: <c>1.2MiB/s / 512B/s</c>.</summary>
    public static string FormatRates(double inPerSecond, double outPerSecond) =>
        $"{ByteSizeFormatter.Format((long)inPerSecond)}/s / {ByteSizeFormatter.Format((long)outPerSecond)}/s";

    /// <summary>
    /// Scales the chart to its highest value, but to at least a tenth of a core, so that noise stays flat.
    /// </summary>
    public static string FormatTrend(IReadOnlyList<double?> cores) => Sparkline.Render(cores, min: 0.1);
}
