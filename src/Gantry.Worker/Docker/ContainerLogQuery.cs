namespace Gantry.Worker.Docker;

/// <summary>Selects the part of a container's log to read.</summary>
/// <param name="Since">The start time, inclusive; null reads from the beginning.</param>
/// <param name="Until">The end time; null reads to the end.</param>
/// <param name="Tail">Reads only this many last lines; null reads all.</param>
/// <param name="Timestamps">Each line begins with its RFC 3339 time in nanoseconds and a space.</param>
internal sealed record ContainerLogQuery(
    bool Follow = false,
    EngineTimestamp? Since = null,
    EngineTimestamp? Until = null,
    int? Tail = null,
    bool Timestamps = false,
    bool StandardOutput = true,
    bool StandardError = true
);
