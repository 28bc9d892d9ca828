using System.Globalization;
using Gantry.Model.Secrets;

namespace Gantry.Manager.Features.Secrets;

/// <summary>
/// Precondition on the newest version of a secret or config: <c>If-Match</c> with its number, and
/// <c>If-None-Match: *</c>.
/// </summary>
/// <param name="Seen">Null when none was given.</param>
/// <param name="MustBeNew">It must not exist yet.</param>
internal sealed record SecretEtagPrecondition(string? Seen, bool MustBeNew)
{
    /// <param name="newest">Null when it does not exist.</param>
    /// <returns>How it differs, for display; null when the precondition is met.</returns>
    public string? Check(SecretKind kind, string name, StoredSecretVersion? newest)
    {
        if (MustBeNew && newest is not null)
            return $"The {SecretKindNames.Format(kind)} {name} already exists. To store a new version, use 'gantry {SecretKindNames.Format(kind)} set'.";
        return Seen is null || Seen == GetETag(newest)
            ? null
            : $"The {SecretKindNames.Format(kind)} {name} has changed since it was read. Read it again, then retry.";
    }

    public static string? GetETag(StoredSecretVersion? newest) =>
        newest?.Version.ToString(CultureInfo.InvariantCulture);
}
