using Gantry.Model.Json;

namespace Gantry.Model.Api;

/// <summary>A problem that has lasted long enough for a notification.</summary>
/// <param name="Key">Identifies the problem for as long as it lasts.</param>
/// <param name="Subject">The subject of a silence for only this object.</param>
/// <param name="SilencedUntil">Null unless a silence covers it.</param>
public sealed record AlertItem(
    string Key,
    string Title,
    [property: Masked(QuotesContainer = true)] string Reason,
    string Subject,
    DateTimeOffset? SilencedUntil
);
