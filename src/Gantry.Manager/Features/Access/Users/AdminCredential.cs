using Gantry.Manager.Crypto;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Users;
using Gantry.Store;

namespace Gantry.Manager.Features.Access.Users;

/// <summary>Shows the <see cref="AdminToken"/> as one of the credentials, so that it can be listed and revoked. Pure.</summary>
internal static class AdminCredential
{
    public static CredentialId GetId(Snapshot state) => new(state.Settings.ClusterId.Value);

    /// <summary>Returns the stored credentials, and the admin token unless it was revoked.</summary>
    public static IEnumerable<Credential> ListWithOthers(Snapshot state) =>
        state.Settings.IsAdminTokenRevoked
            ? state.Credentials
            : state.Credentials.Append(
                new Credential(
                    GetId(state),
                    CredentialKind.Token,
                    UserCredentialItem.AdminName,
                    UserCredentialItem.AdminName,
                    state.Settings.CreatedAt,
                    UserCredentialItem.Never
                )
                {
                    Purpose = CredentialPurpose.Automation,
                }
            );

    /// <summary>Finds a stored credential, or the admin token.</summary>
    public static Credential? Find(Snapshot state, CredentialId id) =>
        state.Find(id) ?? ListWithOthers(state).FirstOrDefault(credential => credential.Id == id);
}
