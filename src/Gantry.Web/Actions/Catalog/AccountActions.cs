using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Users;
using static Gantry.Web.Actions.CommandLine;

namespace Gantry.Web.Actions.Catalog;

/// <summary>The changes of users and their credentials.</summary>
public static class AccountActions
{
    /// <param name="password">Null invites the user, for single sign-on.</param>
    public static UserAction CreateUser(string name, RoleGrant role, string? password, bool allowsCurrentUse) =>
        new(
            "Create",
            $"Create user {name}",
            Unless(allowsCurrentUse, $"gantry user create {name:NAME} --role {role}{Flag("--sso", password is null)}"),
            () =>
                UserApi
                    .Put.Bind(
                        name,
                        new(Roles: [role], Password: password)
                        {
                            Invite = password is null,
                            AllowsCurrentUse = allowsCurrentUse,
                        }
                    )
                    .Expect(isNew: true)
        )
        {
            Needs = Role.Admin,
        };

    public static UserAction AddRole(UserItem user, RoleGrant role, bool allowsCurrentUse) =>
        new(
            "Add role",
            $"Give {user.Name} the role {role}",
            Unless(
                allowsCurrentUse,
                $"gantry user update {user.Name}{Option("--role", user.Roles.Append(role).Select(grant => $"{grant}"))}"
            ),
            () =>
                UserApi
                    .Put.Bind(user.Name, new() { RolesAdd = [role], AllowsCurrentUse = allowsCurrentUse })
                    .Expect(isNew: false)
        )
        {
            Needs = Role.Admin,
        };

    public static UserAction ChangeUser(string name, PutUserRequest change)
    {
        var membership = Format(
            $"{ListOption("--role", change.Roles)}{ListOption("--group", change.Groups)}{Option("--allow-add", change.AllowAdd ?? [])}{Option("--allow-rm", change.AllowRemove ?? [])}"
        );
        return new(
            "Save",
            $"Change user {name}",
            $"gantry user update {name}{Verbatim(membership)}{Flag("--password", change.Password is not null)}{Flag("--totp-rm", change.RemoveTotp)}",
            () => UserApi.Put.Bind(name, change).Expect(isNew: false)
        )
        {
            Needs = Role.Admin,
        };
    }

    public static UserAction RemoveUser(string name) =>
        new("Remove", $"Remove {name}", $"gantry user rm {name}", () => UserApi.Remove.Bind(name))
        {
            Needs = Role.Admin,
        };

    /// <param name="stack">The only stack that the token may deploy; null for all that the user may do.</param>
    public static UserAction CreateToken(string name, string? stack) =>
        new(
            "Create a token",
            $"Create token {name}",
            Unless(stack is not null, $"gantry token create {name:NAME}"),
            () =>
                UserApi.CreateCredential.Bind(
                    new(CredentialKind.Token, name, Roles: stack is null ? null : [new RoleGrant(Role.Deployer, stack)])
                    {
                        AllowsCurrentUse = stack is not null,
                    }
                )
        )
        {
            Needs = null,
        };

    public static UserAction Revoke(UserCredentialItem credential) =>
        new("Revoke", $"Revoke {credential.Name}", $"gantry token rm {credential.Id}", () =>
            UserApi.RevokeCredential.Bind($"{credential.Id}")
        )
        {
            Needs = null,
        };

    public static UserAction ChangePassword(string current, string password) =>
        new("Change password", "Change your password", $"gantry user password", () =>
            LoginApi.ChangePassword.Bind(new(current, password))
        )
        {
            Needs = null,
        };

    /// <param name="secret">Null turns them off.</param>
    public static UserAction ChangeTotp(string password, string otp, string? secret) =>
        new(
            "Confirm",
            $"Turn {(secret is null ? "off" : "on")} one-time passwords",
            $"gantry user totp {(secret is null ? "disable" : "enable")}",
            () => LoginApi.ChangeTotp.Bind(new(password, otp, secret))
        )
        {
            Needs = null,
        };

    // No command grants the rules that a stack needs now, so none is the same as these forms.
    private static CommandLine? Unless(bool allowsCurrentUse, CommandLine command) => allowsCurrentUse ? null : command;

    /// <param name="items">Null keeps the list, and none empties it.</param>
    private static CommandLine ListOption<T>(string name, IReadOnlyList<T>? items) =>
        items is [] ? Flag($"{name} ''", isSet: true) : Option(name, items?.Select(item => $"{item}") ?? []);
}
