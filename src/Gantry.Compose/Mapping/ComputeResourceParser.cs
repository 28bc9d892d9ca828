using Gantry.Compose.Values;

namespace Gantry.Compose.Mapping;

/// <summary>Parses amounts of resources and keeps their position in the file.</summary>
internal static class ComputeResourceParser
{
    // The engine rejects less. source: moby daemon/config MinimumMemory
    private const long MinMemory = 6 * 1024 * 1024;

    public static ValueWithPosition<long>? ParseCpus(YamlValue value) =>
        value.ReadCpuNanos() is { } nanos ? new ValueWithPosition<long>(nanos, value.Position) : null;

    public static ValueWithPosition<long>? ParseMemory(YamlValue value)
    {
        if (value.ReadByteSize() is not { } bytes)
            return null;
        if (bytes is > 0 and < MinMemory)
            value.ReportError(
                "bad_size",
                $"{value.Path} is {value.Shown}, but Docker requires at least 6m of memory.",
                "Add a unit, for example 512m. A number without a unit is in bytes."
            );
        return new ValueWithPosition<long>(bytes, value.Position);
    }

    /// <summary>Parses a process limit. -1 and 0 mean no limit.</summary>
    public static ValueWithPosition<long>? ParsePids(YamlValue value) =>
        value.ReadLong(min: -1) is { } pids ? new ValueWithPosition<long>(Math.Max(0, pids), value.Position) : null;
}
