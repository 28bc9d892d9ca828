using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json;

namespace Gantry.Worker.Docker;

/// <summary>Describes a call to the engine for error messages: the operation and its object.</summary>
/// <param name="Operation">A verb and a noun: <c>create container</c>.</param>
internal readonly record struct EngineCallDescription(string Operation, string? Target = null);

/// <summary>Timeouts for calls to the engine.</summary>
/// <param name="Ping">Short: a ping only checks whether the engine hangs.</param>
/// <param name="Call">For every call that is not a stream; a stop adds its grace period.</param>
/// <param name="PullSilence">
/// Between two progress lines of a pull. Long, because the engine itself handles registry timeouts (it retries five
/// times), and extracting a big layer on a slow disk gives no progress for tens of seconds.
/// </param>
internal sealed record EngineTimeouts(TimeSpan Ping, TimeSpan Call, TimeSpan PullSilence)
{
    public static readonly EngineTimeouts Default =
        new(Ping: TimeSpan.FromSeconds(5), Call: TimeSpan.FromSeconds(30), PullSilence: TimeSpan.FromMinutes(5));

    /// <summary>
    /// For a start, which the engine abandons with its caller, so that the task fails. It mounts the volumes, and an NFS server
    /// that has just restarted makes its clients wait for 90 s.
    /// </summary>
    public TimeSpan Start => 4 * Call;
}

/// <summary>Path and query of a call. Every part is escaped, so a name cannot change the path.</summary>
internal readonly record struct EngineApiPath(string Text)
{
    public static EngineApiPath Of(params ReadOnlySpan<string> segments)
    {
        var text = "";
        foreach (var segment in segments)
            text += "/" + Uri.EscapeDataString(segment);
        return new EngineApiPath(text);
    }

    /// <summary>Adds a query parameter; null omits it.</summary>
    public EngineApiPath With(string key, string? value) => value is null
        ? this
        : new EngineApiPath($"{Text}{(Text.Contains('?') ? '&' : '?')}{key}={Uri.EscapeDataString(value)}");

    public EngineApiPath With(string key, bool value) => value ? With(key, "1") : this;

    public override string ToString() => Text;
}

/// <summary>Filters a list or an event stream. Values of one key are alternatives, except labels, which must all match.</summary>
internal sealed record EngineObjectFilter
{
    public static readonly EngineObjectFilter None = new();

    public ImmutableSortedDictionary<string, ImmutableList<string>> Terms { get; private init; } =
        ImmutableSortedDictionary.Create<string, ImmutableList<string>>(StringComparer.Ordinal);

    /// <param name="label"><c>key</c> or <c>key=value</c>.</param>
    public static EngineObjectFilter Label(string label) => None.And("label", label);

    public EngineObjectFilter And(string key, string value) =>
        this with { Terms = Terms.SetItem(key, Terms.GetValueOrDefault(key, []).Add(value)) };

    /// <returns>The <c>filters</c> query value; null if there is nothing to filter.</returns>
    public string? ToQuery()
    {
        if (Terms.IsEmpty)
            return null;
        return JsonSerializer.Serialize(
            Terms.ToDictionary(t => t.Key, t => (IReadOnlyList<string>)t.Value), DockerJsonContext.Default.FilterTerms);
    }
}

/// <summary>A time as the engine reports it: nanoseconds since 1970, more precise than <see cref="DateTimeOffset"/>.</summary>
internal readonly record struct EngineTimestamp(long UnixNanos)
{
    public static EngineTimestamp From(DateTimeOffset moment) => new((moment - DateTimeOffset.UnixEpoch).Ticks * 100);

    /// <summary>Truncated to 100 ns, the precision of <see cref="DateTimeOffset"/>.</summary>
    public DateTimeOffset ToMoment() => DateTimeOffset.UnixEpoch.AddTicks(UnixNanos / 100);

    /// <summary>In the engine's query format: seconds, point, nine digits.</summary>
    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{UnixNanos / 1_000_000_000}.{UnixNanos % 1_000_000_000:D9}");
}

/// <summary>Selects the part of a container's log to read.</summary>
/// <param name="Since">Inclusive; null reads from the beginning.</param>
/// <param name="Until">Null reads to the end.</param>
/// <param name="Tail">Reads only this many last lines; null reads all.</param>
/// <param name="Timestamps">Each line begins with its RFC 3339 time in nanoseconds and a space.</param>
internal sealed record ContainerLogQuery(
    bool Follow = false,
    EngineTimestamp? Since = null,
    EngineTimestamp? Until = null,
    int? Tail = null,
    bool Timestamps = false,
    bool StandardOutput = true,
    bool StandardError = true);
