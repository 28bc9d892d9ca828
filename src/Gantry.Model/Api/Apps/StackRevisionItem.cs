using Gantry.Model.Deployments;
using Gantry.Model.Json;

namespace Gantry.Model.Api;

/// <summary>One deployed version of a stack.</summary>
/// <param name="State">How its deployment ended; null when that is no longer on record.</param>
/// <param name="Message">The message given by the user who deployed it.</param>
/// <param name="Reason">Why its deployment failed.</param>
public sealed record StackRevisionItem(
    int Revision,
    bool IsCurrent,
    DateTimeOffset CreatedAt,
    string CreatedBy,
    DeploymentState? State,
    [property: Masked(MaskRule.Message, QuotesContainer = true)] string? Message,
    [property: Masked(QuotesContainer = true)] string? Reason
);
