using Gantry.Manager.Changes;
using Gantry.Model.Api;
using Gantry.Model.Users;
using Gantry.Store;

namespace Gantry.Manager.Features.Access.Users;

/// <summary>Users and their credentials as the API shows them: never a secret or its hash.</summary>
internal static class UserItemMapper
{
    public static UserItem ToItem(User user) =>
        new(user.Name, user.Roles, user.Groups, user.PasswordHash is not null, user.CreatedAt)
        {
            AllowRules = user.AllowRules,
            Labels = user.Labels,
            ExternalId = user.ExternalId,
            IsInvited = user.IsInvited,
            TrustRules = user.TrustRules,
            HasTotp = user.TotpSecret is not null,
        };

    public static UserGroupItem ToItem(Snapshot state, UserGroup group) =>
        new(
            group.Name,
            group.Roles,
            [.. state.Users.Where(u => u.Groups.Contains(group.Name)).Select(u => u.Name)],
            group.CreatedAt
        )
        {
            AllowRules = group.AllowRules,
            Labels = group.Labels,
            SsoGroups = group.SsoGroups,
        };

    public static UserCredentialItem ToItem(Credential credential) =>
        new(
            credential.Id,
            credential.Kind,
            credential.User,
            credential.Name,
            credential.Roles,
            credential.CreatedAt,
            credential.ExpiresAt,
            credential.LastUsedAt
        )
        {
            Labels = credential.Labels,
            IsPollOnly = credential.IsPollOnly,
        };

    public static CredentialReference ToReference(Credential credential) =>
        new(credential.Id, credential.User, credential.Name);

    public static CallerItem ToItem(Snapshot state, Caller caller) =>
        new(
            caller.Name,
            ToRole(caller.Access),
            caller.Stacks.ToDictionary(s => s.Key, s => ToRole(s.Value) ?? Role.Unrecognized)
        )
        {
            HasTotp = state.FindUser(caller.Name)?.TotpSecret is not null,
        };

    private static Role? ToRole(AccessLevel access) =>
        access switch
        {
            AccessLevel.Read => Role.Viewer,
            AccessLevel.Write => Role.Deployer,
            AccessLevel.Operate => Role.Operator,
            AccessLevel.Admin => Role.Admin,
            AccessLevel.Public or AccessLevel.Self or AccessLevel.Node or _ => null,
        };
}
