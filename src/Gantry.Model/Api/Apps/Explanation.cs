using Gantry.Model.Json;

namespace Gantry.Model.Api;

/// <summary>Explains the state of an object, with numbers.</summary>
/// <param name="Summary">One sentence.</param>
/// <param name="Nodes">Why each node fits the task or not; empty when placement is not the cause.</param>
/// <param name="Fix">The smallest change that would help; null when nothing is wrong.</param>
public sealed record Explanation(
    string Subject,
    string State,
    string Summary,
    IReadOnlyList<ExplanationDetail> Facts,
    IReadOnlyList<NodeFitResult> Nodes,
    [property: Masked(MaskRule.Message)] IReadOnlyList<string> LastLogLines,
    string? Fix
);

/// <summary>Whether a task fits on a node, and why.</summary>
/// <param name="Reasons">One per filter that rejects the node, with numbers; empty for a node that fits.</param>
public sealed record NodeFitResult(string Node, bool Fits, IReadOnlyList<string> Reasons)
{
    /// <summary>The task is on this node.</summary>
    public bool HasTask { get; init; }

    /// <summary>
    /// The compared values, most important first, without the task itself. Only for a node that fits a task that is
    /// already assigned.
    /// </summary>
    public IReadOnlyList<ExplanationDetail> Score
    {
        get;
        init => field = value ?? [];
    } = [];
}

/// <summary>A named value that supports an explanation.</summary>
/// <param name="Name">For example <c>last exit</c>.</param>
public sealed record ExplanationDetail(string Name, [property: Masked(MaskRule.Message)] string Value);
