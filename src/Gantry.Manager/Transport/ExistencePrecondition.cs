using Gantry.Manager.Changes;

namespace Gantry.Manager.Transport;

/// <summary>
/// Limits a PUT to creating (<c>If-None-Match: *</c>) or to changing (<c>If-Match: *</c>). The default allows both.
/// </summary>
internal readonly record struct ExistencePrecondition(bool MustExist = false, bool MustBeNew = false)
{
    /// <param name="kind">The command for this kind of object, for example <c>user</c>.</param>
    /// <param name="stored">The stored object, or null if there is none.</param>
    /// <exception cref="ApiProblemException">The precondition is not met.</exception>
    public void Require(string kind, string name, object? stored)
    {
        if (MustBeNew && stored is not null)
            throw ApiProblemFactory.CreatePreconditionFailed(
                new PreconditionFailure(
                    $"The {kind} '{name}' already exists. To change it, use 'gantry {kind} update'.",
                    NamesCommand: true
                )
            );
        if (MustExist && stored is null)
            throw ApiProblemFactory.CreateNotFound(
                $"The {kind} '{name}' does not exist. Create it with 'gantry {kind} create'."
            );
    }
}
