using Gantry.Model.Json;

namespace Gantry.Model.Services;

/// <summary>What the requests through the ingress say about an update (decision 0077).</summary>
/// <param name="RolloutStartedAt">Identifies the update.</param>
public sealed record RequestCheck(DateTimeOffset RolloutStartedAt)
{
    /// <summary>Whether the new tasks have had enough requests for a verdict.</summary>
    public bool IsJudged { get; init; }

    /// <summary>Until when the update waits for a verdict, and keeps its old tasks. Null if nothing is suspected.</summary>
    public DateTimeOffset? HoldsUntil { get; init; }

    /// <summary>Why the update has failed, for display; null if it has not.</summary>
    public string? Failure { get; init; }
}

/// <summary>A lasting high share of requests with status 500 or above.</summary>
/// <param name="Message">The counts, and the release that came before them.</param>
public sealed record FailingRequests(
    DateTimeOffset Since,
    [property: Masked(MaskRule.Message, QuotesContainer = true)] string Message
);
