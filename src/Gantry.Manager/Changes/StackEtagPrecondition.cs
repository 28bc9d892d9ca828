using Gantry.Model.Stacks;
using Gantry.Orchestration.Planning;

namespace Gantry.Manager.Changes;

/// <summary>
/// Precondition on the version of a stack that the caller last read: <c>If-Match</c> and <c>If-None-Match: *</c>.
/// </summary>
/// <param name="Seen">The stack's ETag; null when none was given.</param>
/// <param name="MustExist">The stack must exist, in any version.</param>
/// <param name="MustBeNew">The stack must not exist.</param>
internal sealed record StackEtagPrecondition(string? Seen = null, bool MustExist = false, bool MustBeNew = false)
{
    public static readonly StackEtagPrecondition None = new();

    /// <returns>Null if the precondition is met.</returns>
    public PreconditionFailure? Check(string name, Stack? stack)
    {
        if (MustBeNew && stack is not null)
            return new PreconditionFailure(
                $"Stack '{name}' already exists at revision {stack.Revision}. To replace it, deploy without If-None-Match."
            );
        if (stack is null)
            return Seen is null && !MustExist
                ? null
                : new PreconditionFailure(
                    $"Stack '{name}' no longer exists. List stacks with 'gantry stack ls'.",
                    NamesCommand: true
                );
        return Seen is null || Seen == StackETag.Compute(stack)
            ? null
            : new PreconditionFailure(
                $"Stack '{name}' was changed by {stack.UpdatedBy} since it was read and is now at revision {stack.Revision}. Review the plan, then retry."
            );
    }
}
