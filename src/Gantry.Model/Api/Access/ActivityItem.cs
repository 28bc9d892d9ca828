using Gantry.Model.Json;

namespace Gantry.Model.Api;

/// <summary>Something that a user or a commit did.</summary>
/// <param name="Id">Opaque. As <c>before</c>, it selects the older items.</param>
/// <param name="Type">The type of its event.</param>
/// <param name="Difference">What changed, one line for each setting; empty if the message says all.</param>
/// <param name="Page">The page of the web UI that has the details; null if there is none.</param>
public sealed record ActivityItem(
    string Id,
    DateTimeOffset At,
    string Actor,
    string Type,
    [property: Masked(MaskRule.Message, QuotesContainer = true)] string Message,
    string? Stack,
    [property: Masked(MaskRule.Change)] IReadOnlyList<string> Difference,
    string? Page
)
{
    /// <summary>The name of the token or access key with which a program acted for the actor; otherwise null.</summary>
    public string? Token { get; init; }
}
