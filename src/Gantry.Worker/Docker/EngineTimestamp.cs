using System.Globalization;

namespace Gantry.Worker.Docker;

/// <summary>
/// A time as the engine reports it: nanoseconds since 1970, more precise than <see cref="DateTimeOffset"/>.
/// </summary>
internal readonly record struct EngineTimestamp(long UnixNanos)
{
    public static EngineTimestamp From(DateTimeOffset timestamp) =>
        new((timestamp - DateTimeOffset.UnixEpoch).Ticks * 100);

    /// <summary>Returns the time truncated to 100 ns, the precision of <see cref="DateTimeOffset"/>.</summary>
    public DateTimeOffset ToMoment() => DateTimeOffset.UnixEpoch.AddTicks(UnixNanos / 100);

    /// <summary>Formats the time in the engine's query format: seconds, point, nine digits.</summary>
    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{UnixNanos / 1_000_000_000}.{UnixNanos % 1_000_000_000:D9}");
}
