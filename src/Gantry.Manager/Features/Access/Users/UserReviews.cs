using Gantry.Manager.Changes;
using Gantry.Model.Api;
using Gantry.Model.Sources;
using Gantry.Model.Users;
using Gantry.Store;

namespace Gantry.Manager.Features.Access.Users;

/// <summary>Describes the changes of users and groups, from the state before them. Pure.</summary>
internal static class UserReviews
{
    public static ChangeReview ForUser(Snapshot state, User next)
    {
        var existing = state.FindUser(next.Name);
        var (name, user) = (next.Name, existing ?? new User(next.Name, [], next.CreatedAt));
        string?[] effects =
        [
            existing is null ? $"The user {name} is created." : null,
            .. DescribeRoles(state, name, user.Roles, next.Roles),
            Wording.Enumerate($"{name} joins these groups", [.. next.Groups.Except(user.Groups)]),
            Wording.Enumerate($"{name} leaves these groups", [.. user.Groups.Except(next.Groups)]),
            .. DescribeRules(state, name, next.Roles, user.AllowRules, next.AllowRules),
            .. DescribeLogin(user, next),
            DescribeEndedLogins(state, user, next),
        ];
        return Array.Exists(effects, effect => effect is not null)
            ? ChangeReview.Disruptive(effects)
            : ChangeReview.Harmless($"The access of {name} stays as it is.");
    }

    public static ChangeReview ForRemoval(Snapshot state, User user)
    {
        var credentials = state.Credentials.Where(credential => credential.User == user.Name).ToLookup(IsLogin);
        List<string> tokens = [.. credentials[false].Select(credential => credential.Name)];
        string?[] effects =
        [
            $"The user {user.Name} is removed, and loses access within seconds.",
            Wording.Enumerate("These tokens and keys are revoked", tokens),
            Wording.Enumerate(
                "These stacks get no new commits until another user takes their source over",
                [.. state.GetAll<GitSource>().Where(source => source.Owner == user.Name).Select(source => source.Stack)]
            ),
        ];
        return ChangeReview.Destructive(user.Name, effects);
    }

    public static ChangeReview ForGroup(Snapshot state, UserGroup next)
    {
        var (group, subject) = (state.FindUserGroup(next.Name), $"The group {next.Name}");
        return ChangeReview.Disruptive([
            .. DescribeRoles(state, subject, group?.Roles ?? [], next.Roles),
            .. DescribeRules(state, subject, next.Roles, group?.AllowRules ?? [], next.AllowRules),
            Wording.Enumerate(
                "Its members are",
                [.. state.Users.Where(user => user.Groups.Contains(next.Name)).Select(user => user.Name)]
            ) ?? $"{subject} has no members yet.",
        ]);
    }

    public static ChangeReview ForOwnPassword(Snapshot state, Caller caller)
    {
        var others = state.Credentials.Count(credential =>
            credential.User == caller.Name && IsLogin(credential) && credential.Id != caller.Credential
        );
        return ChangeReview.Disruptive(
            "Your password is replaced.",
            caller.IsBrowser ? "This session ends: log in again with the new password." : null,
            others == 0 ? null : $"Your {Wording.Count(others, "other login")} {Wording.Choose(others, "ends", "end")}."
        );
    }

    /// <param name="user">After the change.</param>
    public static ChangeReview ForOwnTotp(User user) =>
        user.TotpSecret is null
            ? ChangeReview.Disruptive("Your password alone is enough to log in.")
            : ChangeReview.Harmless("Each of your logins also needs a code from your authenticator.");

    /// <summary>Says what a role allows, as the end of a sentence.</summary>
    public static string Describe(RoleGrant grant)
    {
        var scope = grant.Stack is null ? "all stacks" : $"the stack {grant.Stack}";
        return grant.Role switch
        {
            Role.Viewer => $"read {scope}, without secrets and variables",
            Role.Deployer => $"deploy and change {scope}",
            Role.Admin when grant.Stack is null => "do everything in the cluster",
            Role.Operator when grant.Stack is null =>
                "change all stacks, also with access to the nodes, and manage the nodes",
            Role.Operator or Role.Admin => $"deploy and change {scope}, also with access to the nodes",
            Role.Unrecognized or _ => "do nothing",
        };
    }

    /// <summary>Says what one allow rule permits, by the setting that needs it.</summary>
    public static string Describe(string subject, CurrentUse use) =>
        use.IsOnHost
            ? $"{subject} may give containers this access to their node, as {use.Stack} does: {use.Privilege.Description} (rule {use.Privilege.Rule})."
            : $"{subject} may use this from outside the stack, as {use.Stack} does: {use.Privilege.Description} (rule {use.Privilege.Rule}).";

    public static IEnumerable<string> DescribeMissingStacks(Snapshot state, IEnumerable<RoleGrant> roles) =>
        from stack in roles.Select(role => role.Stack).OfType<string>().Distinct()
        where state.FindStack(stack) is null
        select $"There is no stack {stack}. The role applies to the first one that gets this name.";

    private static string[] DescribeRoles(
        Snapshot state,
        string subject,
        IReadOnlyList<RoleGrant> before,
        IReadOnlyList<RoleGrant> after
    ) =>
        [
            .. DescribeMissingStacks(state, after.Except(before)),
            .. after.Except(before).Select(role => $"{subject} may {Describe(role)}."),
            .. before.Except(after).Select(role => $"{subject} loses the role {role}."),
        ];

    private static IEnumerable<string?> DescribeRules(
        Snapshot state,
        string subject,
        IReadOnlyList<RoleGrant> roles,
        IReadOnlyList<string> before,
        IReadOnlyList<string> after
    )
    {
        var added = after.Except(before).ToList();
        var uses = CurrentUseRules.Find(state, roles, before);
        foreach (var rule in added)
            yield return uses.Find(use => use.Privilege.Rule == rule) is { } use
                ? Describe(subject, use)
                : $"{subject} gets the allow rule {rule}.";
        if (added.Count > 0 && roles.Count(role => role.Role == Role.Deployer) > 1)
            yield return "A rule counts in each stack that its holder may deploy.";
        foreach (var rule in before.Except(after))
            yield return $"{subject} loses the allow rule {rule}.";
    }

    private static string?[] DescribeLogin(User user, User next) =>
        [
            next.PasswordHash == user.PasswordHash ? null : $"{next.Name} logs in with the new password.",
            next.IsInvited && !user.IsInvited
                ? $"The first single sign-on with the verified address {next.Name} becomes this user."
                : null,
            user.TotpSecret is not null && next.TotpSecret is null
                ? $"{next.Name} no longer needs one-time passwords."
                : null,
            .. FormatTrust(next)
                .Except(FormatTrust(user))
                .Select(rule => $"Identity tokens that match {rule} act as {next.Name}."),
            .. FormatTrust(user)
                .Except(FormatTrust(next))
                .Select(rule => $"Identity tokens that match {rule} are no longer accepted."),
        ];

    private static IEnumerable<string> FormatTrust(User user) => (user.TrustRules ?? []).Select(rule => $"{rule}");

    private static string? DescribeEndedLogins(Snapshot state, User user, User next)
    {
        var count = state.Credentials.Count(credential =>
            credential.User == user.Name && CredentialRules.IsEnded(credential, next)
        );
        return count == 0
            ? null
            : $"{Wording.Count(count, "login")} of {user.Name} {Wording.Choose(count, "ends", "end")}.";
    }

    private static bool IsLogin(Credential credential) => CredentialRules.IsLogin(credential.Purpose);
}
