using System.Globalization;

namespace Gantry.Worker.Docker;

/// <summary>A version of the engine's API, such as 1.41. Compared numerically: 1.9 is before 1.41.</summary>
internal readonly record struct EngineApiVersion(int Major, int Minor) : IComparable<EngineApiVersion>
{
    /// <summary>API of engine 20.10, the oldest that Debian 12 and Ubuntu 22.04 ship.</summary>
    public static readonly EngineApiVersion Oldest = new(1, 41);

    /// <summary>API of engine 28.0. Newer engines still support it; Gantry negotiates none beyond it.</summary>
    public static readonly EngineApiVersion Newest = new(1, 48);

    /// <summary>API of engine 28.1, the first whose system information names the firewall backend.</summary>
    public static readonly EngineApiVersion WithFirewallBackend = new(1, 49);

    public static bool operator <(EngineApiVersion left, EngineApiVersion right) => left.CompareTo(right) < 0;

    public static bool operator >(EngineApiVersion left, EngineApiVersion right) => left.CompareTo(right) > 0;

    public static bool operator <=(EngineApiVersion left, EngineApiVersion right) => left.CompareTo(right) <= 0;

    public static bool operator >=(EngineApiVersion left, EngineApiVersion right) => left.CompareTo(right) >= 0;

    /// <returns>Null if the text is not a version.</returns>
    public static EngineApiVersion? Parse(string? text) =>
        text?.Split('.') is [var major, var minor]
        && int.TryParse(major, NumberStyles.None, CultureInfo.InvariantCulture, out var a)
        && int.TryParse(minor, NumberStyles.None, CultureInfo.InvariantCulture, out var b)
            ? new EngineApiVersion(a, b)
            : null;

    public int CompareTo(EngineApiVersion other) => (Major, Minor).CompareTo((other.Major, other.Minor));

    public override string ToString() => $"{Major}.{Minor}";
}
