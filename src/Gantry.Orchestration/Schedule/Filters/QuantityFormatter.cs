using System.Globalization;

namespace Gantry.Orchestration.Schedule.Filters;

/// <summary>
/// Formats amounts for display. Free amounts are rounded down and required ones up, so that a message never shows two
/// equal numbers.
/// </summary>
internal static class QuantityFormatter
{
    private static readonly string[] Units = ["B", "KiB", "MiB", "GiB", "TiB"];

    /// <summary>Formats bytes, rounded down to a tenth; negative amounts are shown as 0.</summary>
    public static string FormatBytes(long bytes) => FormatBytes(Math.Max(0, bytes), decimal.Floor);

    public static string FormatBytesRoundedUp(long bytes) => FormatBytes(bytes, decimal.Ceiling);

    /// <summary>Formats cores, rounded down to a thousandth of a core; negative amounts are shown as 0.</summary>
    public static string FormatCores(long nanos) =>
        FormatNumber(decimal.Floor(Math.Max(0, nanos) / 1_000_000m) / 1_000);

    public static string FormatCoresRoundedUp(long nanos) => FormatNumber(decimal.Ceiling(nanos / 1_000_000m) / 1_000);

    private static string FormatBytes(long bytes, Func<decimal, decimal> round)
    {
        var unit = 0;
        var amount = (decimal)bytes;
        while (amount >= 1024 && unit < Units.Length - 1)
        {
            amount /= 1024;
            unit++;
        }

        return $"{FormatNumber(round(amount * 10) / 10)} {Units[unit]}";
    }

    private static string FormatNumber(decimal number) => number.ToString("0.###", CultureInfo.InvariantCulture);
}
