using Gantry.Model.Deployments;

namespace Gantry.Model.Api;

/// <summary>One deployed version of a stack.</summary>
/// <param name="State">How its deployment ended; null when that is no longer on record.</param>
/// <param name="Message">The message given by the user who deployed it.</param>
/// <param name="Reason">Why its deployment failed.</param>
public sealed record StackRevisionItem(
    int Revision, bool IsCurrent, DateTimeOffset CreatedAt, string CreatedBy, DeploymentState? State, string? Message, string? Reason);

/// <summary>What differs between two revisions of a stack.</summary>
/// <param name="Changes">One line each, for people; values that may be secrets are not shown.</param>
public sealed record StackRevisionDifference(string Stack, int From, int To, IReadOnlyList<string> Changes);
