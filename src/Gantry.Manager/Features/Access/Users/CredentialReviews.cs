using Gantry.Manager.Changes;
using Gantry.Model.Api;
using Gantry.Model.Users;
using Gantry.Store;

namespace Gantry.Manager.Features.Access.Users;

/// <summary>Describes the creation and the revocation of a credential, from the state before them. Pure.</summary>
internal static class CredentialReviews
{
    /// <param name="hasOwnUser">Whether it gets a user of its own name, with its roles and rules.</param>
    public static ChangeReview ForCreation(
        Snapshot state,
        Credential credential,
        bool allowsCurrentUse,
        bool hasOwnUser
    )
    {
        var subject = $"The {FormatKind(credential.Kind)} {credential.Name}";
        var stored = state.FindUser(credential.User);
        var rights = stored is null
            ? new Caller(credential.User, AccessLevel.Self)
            : UserAccessResolver.Resolve(state, stored);

        // The review must not tell of stacks that the user cannot see.
        var roles = credential.Roles.ToLookup(role =>
            hasOwnUser || rights.GetAccessLevel(role.Stack) >= UserAccessResolver.ToAccessLevel(role.Role)
        );
        List<string> notable =
        [
            .. roles[false]
                .Select(role => $"{subject} does not get the role {role}, because {credential.User} does not have it."),
            .. UserReviews.DescribeMissingStacks(state, roles[true]),
            .. from use in allowsCurrentUse ? CurrentUseRules.Find(state, roles[true], rights.AllowRules) : []
            group use by (use.Privilege.Rule, use.IsOnHost) into same
            select DescribeUse(subject, credential, same.First(), hasOwnUser),
        ];
        string[] effects =
        [
            .. notable,
            .. credential.IsPollOnly
                ? [$"{subject} may only start the poll of a repository."]
                : DescribeRoles(subject, credential, roles[true]),
            $"It is valid until {credential.ExpiresAt:yyyy-MM-dd}.",
        ];
        return notable is [] ? ChangeReview.Harmless(effects) : ChangeReview.Disruptive(effects);
    }

    public static ChangeReview ForRevocation(UserCredentialItem revoked, Caller caller) =>
        ChangeReview.Disruptive(
            $"Whoever uses the {FormatKind(revoked.Kind)} {revoked.Name} of {revoked.User} loses access within seconds, also on open connections.",
            revoked.Id == caller.Credential ? "You are using it now." : null,
            revoked.Descendants is { } descendants
                ? $"These were created with it, and stay valid until you revoke them too: {CredentialReference.Format(descendants)}."
                : null,
            Wording.Enumerate(
                "It has set up the repositories of these stacks, so their deploys are paused",
                revoked.PausedSources ?? []
            )
        );

    private static IEnumerable<string> DescribeRoles(
        string subject,
        Credential credential,
        IEnumerable<RoleGrant> roles
    ) =>
        credential.Roles is []
            ? [$"{subject} may do all that {credential.User} may."]
            : roles.Select(role => $"{subject} may {UserReviews.Describe(role)}.");

    private static string DescribeUse(string subject, Credential credential, CurrentUse use, bool hasOwnUser)
    {
        var rules = use.IsOnHost ? credential.Allowance?.HostRules : credential.Allowance?.CrossStackRules;
        return hasOwnUser || rules?.Contains(use.Privilege.Rule) is true
            ? UserReviews.Describe(subject, use)
            : $"{subject} cannot deploy {use.Stack} as it is, because {credential.User} cannot pass this on: {use.Privilege.Description}.";
    }

    private static string FormatKind(CredentialKind kind) =>
        kind == CredentialKind.AccessKey ? "access key" : $"{kind}".ToLowerInvariant();
}
