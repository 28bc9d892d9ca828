using Gantry.Manager.Transport;
using Gantry.Model.Events;
using Gantry.Model.Users;
using Gantry.Store;

namespace Gantry.Manager.Features.Access.Users;

/// <summary>
/// Gives a token its own user, for an administrator who is none: on the socket, or with the admin token. Events then show the
/// token's name, and allow rules can be added for it.
/// </summary>
internal static class TokenOwnerWriter
{
    /// <summary>Creates the user with the name and the roles of the token, or adds the roles to the one of an earlier token.</summary>
    /// <exception cref="ApiProblemException">The token has no roles, or its name cannot be used.</exception>
    public static void Put(Transaction tx, Credential token, Actor actor)
    {
        const string OtherUser = "or name the user that it belongs to with --user";
        if (token.Roles.Count == 0)
            throw ApiProblemFactory.CreateRefused(
                $"Say what the token may do, for example with --role deployer:STACK, {OtherUser}."
            );
        if (!UserOperations.IsValidName(token.User))
            throw ApiProblemFactory.CreateRefused(
                $"'{token.User}' cannot be the name of the token's user. Choose another of letters, digits and hyphens, {OtherUser}."
            );

        var existing = tx.State.FindUser(token.User);
        if (existing is not null && !HasOnlyLimitedTokens(tx.State, existing))
            throw ApiProblemFactory.CreateRefused(
                $"User '{token.User}' exists already. Give the token another name, {OtherUser}."
            );
        var user = existing ?? new User(token.User, [], token.CreatedAt) { IsForTokens = true };
        if (token.Roles.All(user.Roles.Contains))
            return;

        user = user with { Roles = [.. user.Roles.Union(token.Roles)] };
        tx.Put(user);
        tx.AddEvent(
            actor.CreateEvent(
                token.CreatedAt,
                existing is null ? EventType.UserCreated : EventType.UserUpdated,
                $"{actor} {(existing is null ? "created" : "changed")} user {user.Name} for a token: {string.Join(", ", user.Roles)}."
            )
        );
    }

    // Any other way to act as the user would gain the new roles.
    private static bool HasOnlyLimitedTokens(Snapshot state, User user) =>
        user is { IsForTokens: true, PasswordHash: null, IsInvited: false, ExternalId: null, TrustRules: null or [] }
        && state
            .Credentials.Where(credential => credential.User == user.Name)
            .All(credential => credential.Roles.Count > 0);
}
