namespace Gantry.Manager.Changes;

/// <summary>
/// Limits a PUT to creating (<c>If-None-Match: *</c>) or to changing (<c>If-Match: *</c>). The default allows both.
/// </summary>
internal readonly record struct ExistencePrecondition(bool MustExist = false, bool MustBeNew = false)
{
    /// <param name="kind">The command for this kind of object, for example <c>user</c>.</param>
    /// <param name="stored">The stored object, or null if there is none.</param>
    /// <returns>The refusal; null if the precondition is met.</returns>
    public ObjectChangeOutcome<T>? Check<T>(string kind, string name, T? stored)
        where T : class
    {
        if (MustBeNew && stored is not null)
            return new ObjectChangeOutcome<T>.PreconditionFailed(
                $"The {kind} '{name}' already exists. To change it, use 'gantry {kind} update'."
            );
        return MustExist && stored is null
            ? new ObjectChangeOutcome<T>.NotFound(
                $"The {kind} '{name}' does not exist. Create it with 'gantry {kind} create'."
            )
            : null;
    }
}
