using Gantry.Manager.Changes;
using Gantry.Model.Users;
using Gantry.Store;

namespace Gantry.Manager.Features.Access.Users;

/// <summary>Resolves a user's permissions from their own roles and those of their groups. Pure.</summary>
internal static class UserAccessResolver
{
    /// <returns>Null if the credential has expired, or a change of the account has ended it.</returns>
    public static Caller? Resolve(Snapshot state, Credential credential, DateTimeOffset now)
    {
        if (credential.ExpiresAt <= now)
            return null;
        if (CredentialRules.IsBuiltIn(credential))
            return new Caller(credential.User, AccessLevel.Admin) { Credential = credential.Id };
        if (CredentialRules.FindUser(state, credential) is not { } user)
            return null;
        var own = Resolve(state, user);
        var limited = credential.Roles.Count == 0 ? own : Intersect(own, Resolve(state, user.Name, credential.Roles));
        var allowance = CurrentUseRules.Limit(credential.Allowance, own, credential.Roles);
        return limited with
        {
            AllowRules = allowance is null ? own.AllowRules : [.. own.AllowRules, .. allowance.HostRules],
            CrossStackRules = allowance?.CrossStackRules ?? [],
            Credential = credential.Id,
            IsLimited = credential.Roles.Count > 0,
            Token =
                credential.Purpose is CredentialPurpose.Job or CredentialPurpose.Automation
                && credential.Name != user.Name
                    ? credential.Name
                    : null,
            IsBrowser = credential.Kind == CredentialKind.Session,
        };
    }

    public static Caller Resolve(Snapshot state, User user)
    {
        if (user.Groups.Count == 0)
            return Resolve(state, user.Name, user.Roles) with { AllowRules = user.AllowRules };
        var groups = user.Groups.Select(state.FindUserGroup).OfType<UserGroup>().ToList();
        return Resolve(state, user.Name, user.Roles.Concat(groups.SelectMany(g => g.Roles))) with
        {
            AllowRules = [.. user.AllowRules, .. groups.SelectMany(g => g.AllowRules)],
        };
    }

    public static AccessLevel ToAccessLevel(Role role) =>
        role switch
        {
            Role.Viewer => AccessLevel.Read,
            Role.Deployer => AccessLevel.Write,
            Role.Operator => AccessLevel.Operate,
            Role.Admin => AccessLevel.Admin,
            Role.Unrecognized or _ => AccessLevel.Self,
        };

    private static Caller Resolve(Snapshot state, string name, IEnumerable<RoleGrant> roles)
    {
        var (access, stacks) = (AccessLevel.Self, new Dictionary<string, AccessLevel>(StringComparer.Ordinal));
        foreach (var grant in roles)
        {
            if (grant.Stack is { } stack)
                stacks[stack] = Max(stacks.GetValueOrDefault(stack), ToAccessLevel(grant.Role));
            else
                access = Max(access, ToAccessLevel(grant.Role));
        }

        // A role in a stack also applies to its previews.
        foreach (var stack in stacks.Count == 0 ? [] : state.Stacks)
        {
            if (stack.Preview is { } preview && stacks.TryGetValue(preview.Parent, out var inParent))
                stacks[stack.Name] = Max(stacks.GetValueOrDefault(stack.Name), inParent);
        }

        return new Caller(name, access) { Stacks = stacks };
    }

    private static Caller Intersect(Caller one, Caller other) =>
        one with
        {
            Access = Min(one.Access, other.Access),
            Stacks = one
                .Stacks.Keys.Union(other.Stacks.Keys)
                .ToDictionary(s => s, s => Min(one.GetAccessLevel(s), other.GetAccessLevel(s)), StringComparer.Ordinal),
        };

    private static AccessLevel Min(AccessLevel one, AccessLevel other) => one < other ? one : other;

    private static AccessLevel Max(AccessLevel one, AccessLevel other) => one > other ? one : other;
}
