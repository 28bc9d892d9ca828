using System.Globalization;
using Gantry.Manager.Changes;
using Gantry.Model.Secrets;

namespace Gantry.Manager.Features.Apps.Secrets;

/// <summary>
/// Precondition on the newest version of a secret or config: <c>If-Match</c> with its number, and
/// <c>If-None-Match: *</c>.
/// </summary>
/// <param name="Seen">The ETag that the client sent, or null if it sent none.</param>
/// <param name="MustBeNew">The secret or config must not exist yet.</param>
internal sealed record SecretEtagPrecondition(string? Seen, bool MustBeNew)
{
    /// <param name="newest">The newest version, or null if there is none.</param>
    /// <returns>Null if the precondition is met.</returns>
    public PreconditionFailure? Check(SecretKind kind, string name, StoredSecretVersion? newest)
    {
        if (MustBeNew && newest is not null)
            return new PreconditionFailure(
                $"The {SecretKindNames.Format(kind)} {name} already exists. To store a new version, use 'gantry {SecretKindNames.Format(kind)} set'.",
                NamesCommand: true
            );
        return Seen is null || Seen == GetETag(newest)
            ? null
            : new PreconditionFailure(
                $"The {SecretKindNames.Format(kind)} {name} has changed since it was read. Read it again, then retry."
            );
    }

    public static string? GetETag(StoredSecretVersion? newest) =>
        newest?.Version.ToString(CultureInfo.InvariantCulture);
}
