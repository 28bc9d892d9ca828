using Gantry.Manager.Changes;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Store;

namespace Gantry.Manager.Features.Access.Users;

/// <summary>Tracks which credential has created which, because the thief of one can create others. Pure.</summary>
internal static class CredentialLineage
{
    /// <returns>The <see cref="Model.Users.Credential.Creators"/> of a credential that the caller creates.</returns>
    public static List<CredentialId>? FindCreators(Snapshot state, Caller caller)
    {
        if (caller.Credential is not { } id)
            return caller.Name == UserCredentialItem.AdminName ? [AdminCredential.GetId(state)] : null;

        // One that is gone cannot be revoked, and a token that replaces itself each day would collect them for ever.
        var earlier = (state.Find(id)?.Creators ?? []).Where(other => AdminCredential.Find(state, other) is not null);
        return [.. earlier, id];
    }

    /// <summary>Lists the valid credentials that this one has created, also through others.</summary>
    public static List<CredentialReference> ListDescendants(Snapshot state, CredentialId id, DateTimeOffset now) =>
        [
            .. state
                .Credentials.Where(credential =>
                    credential.ExpiresAt > now && credential.Creators?.Contains(id) is true
                )
                .OrderBy(credential => credential.CreatedAt)
                .Select(UserItemMapper.ToReference),
        ];
}
