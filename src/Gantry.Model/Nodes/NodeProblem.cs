using Gantry.Model.Json;

namespace Gantry.Model.Nodes;

/// <summary>Something that does not work on a node, as its worker reports it. A node has at most one of each type.</summary>
/// <param name="Type">A <see cref="NodeProblemType"/>, or a type of a newer worker.</param>
/// <param name="Message">For display.</param>
/// <param name="Since">When a manager first learned of it. Null in a report.</param>
public sealed record NodeProblem(
    string Type,
    [property: Masked(MaskRule.Message, QuotesContainer = true)] string Message,
    DateTimeOffset? Since = null
)
{
    public const string StalledDiskMessage = "writes to its data directory hang, so it cannot stop tasks";

    /// <summary>Returns a problem for each check that has a message.</summary>
    public static IReadOnlyList<NodeProblem> ListPresent(params (string Type, string? Message)[] checks) =>
        [
            .. checks
                .Where(check => check.Message is not null)
                .Select(check => new NodeProblem(check.Type, check.Message!)),
        ];
}
