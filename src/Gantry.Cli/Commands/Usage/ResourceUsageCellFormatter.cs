using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Usage;

/// <summary>Usage over time in a table's cell.</summary>
internal static class ResourceUsageCellFormatter
{
    /// <summary>What came in and what went out: <c>1.2MiB/s / 512B/s</c>.</summary>
    public static string Of(double inPerSecond, double outPerSecond) => $"{ByteSizeFormatter.Text((long)inPerSecond)}/s / {ByteSizeFormatter.Text((long)outPerSecond)}/s";

    /// <summary>As high as its highest value, but below a tenth of a core it would only show noise.</summary>
    public static string Trend(IReadOnlyList<double?> cores) => Sparkline.Text(cores, least: 0.1);
}
