namespace Gantry.Model.Stacks;

/// <summary>The wait of a stack for data that was lost with its node. See decision 0096.</summary>
/// <param name="StartsStack">Whether the stack was stopped only for this wait.</param>
/// <param name="Problem">Why the wait does not end by itself; null if it does.</param>
/// <param name="Fix">What ends it then.</param>
public sealed record PendingRestore(bool StartsStack, string? Problem = null, string? Fix = null);
