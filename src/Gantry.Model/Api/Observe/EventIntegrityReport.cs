using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Api;

/// <summary>Whether the stored events are as they were written.</summary>
/// <param name="Events">How many sealed events there are; those of the last seconds are not sealed yet.</param>
/// <param name="From">Time of the oldest one; null when there is none.</param>
/// <param name="Until">Time of the newest one.</param>
/// <param name="Problems">Empty: nobody changed, removed or added any. At most 100.</param>
public sealed record EventIntegrityReport(
    int Events,
    DateTimeOffset? From,
    DateTimeOffset? Until,
    IReadOnlyList<EventLogTampering> Problems
);

/// <summary>Events that are not as they were written.</summary>
/// <param name="After">The last event before the affected ones; null if there is none.</param>
/// <param name="Before">The first event after them; null when there is none.</param>
public sealed record EventLogTampering(EventLogTamperingKind Kind, EventItem? After, EventItem? Before)
{
    /// <summary>What is stored now; null when events are missing.</summary>
    public EventItem? Stored { get; init; }
}

/// <summary>How the event log was tampered with.</summary>
[JsonConverter(typeof(TolerantEnumConverter<EventLogTamperingKind>))]
public enum EventLogTamperingKind
{
    Unrecognized,

    /// <summary>One or more events were removed.</summary>
    Missing,

    /// <summary>An event was changed.</summary>
    Changed,

    /// <summary>An event was added.</summary>
    Added,

    /// <summary>
    /// The seal of these events was changed, or made with another key: nothing proves what they were.
    /// </summary>
    Unproven,
}
