using Gantry.Model.Api;
using Gantry.Model.Users;
using Gantry.Store;

namespace Gantry.Manager.Features.Access.Users;

/// <summary>
/// Decides which changes of an account end a credential. None depends on another credential: a token for CI outlasts the login
/// that created it.
/// </summary>
internal static class CredentialRules
{
    /// <summary>Whether the credential is that of the built-in administrator, who has no account.</summary>
    public static bool IsBuiltIn(Credential credential) => credential.User == UserCredentialItem.AdminName;

    public static bool IsLogin(CredentialPurpose purpose) =>
        purpose is CredentialPurpose.BrowserLogin or CredentialPurpose.CliLogin;

    /// <returns>The user that the credential acts as; null if a change of the account has ended it.</returns>
    public static User? FindUser(Snapshot state, Credential credential) =>
        state.FindUser(credential.User) is { } user && !IsEnded(credential, user) ? user : null;

    /// <param name="user">The account with the name of the credential's user.</param>
    public static bool IsEnded(Credential credential, User user)
    {
        var parent = credential.Parent ?? new CredentialParent(user.CreatedAt);
        if (parent.CreatedAt != user.CreatedAt)
            return true;

        // Whoever knew the old password may have logged in with it.
        if (IsLogin(credential.Purpose) && parent.PasswordChangedAt != user.PasswordChangedAt)
            return true;

        // An open page still offers the actions of the old roles.
        return credential.Purpose == CredentialPurpose.BrowserLogin && parent.RolesChangedAt != user.RolesChangedAt;
    }

    /// <summary>Removes the records of the credentials that have ended, so that lists do not show them.</summary>
    public static void RemoveEnded(Transaction tx)
    {
        var ended = tx.State.Credentials.Where(c => !IsBuiltIn(c) && FindUser(tx.State, c) is null).ToList();
        foreach (var credential in ended)
            tx.Remove(credential);
    }

    /// <summary>Removes the stored tokens of the built-in administrator.</summary>
    public static void RemoveBuiltIn(Transaction tx)
    {
        foreach (var credential in tx.State.Credentials.Where(IsBuiltIn).ToList())
            tx.Remove(credential);
    }
}
