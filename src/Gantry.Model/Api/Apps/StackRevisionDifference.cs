using Gantry.Model.Json;

namespace Gantry.Model.Api;

/// <summary>What differs between two revisions of a stack.</summary>
/// <param name="Changes">One line each, for display; values that may be secrets are not shown.</param>
public sealed record StackRevisionDifference(
    string Stack,
    int From,
    int To,
    [property: Masked(MaskRule.Change)] IReadOnlyList<string> Changes
);
