using Gantry.Manager.Changes;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Users;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Manager.Features.Access.Users;

/// <summary>Decides which allow rules let the deployer of one stack deploy it as it runs now. Pure.</summary>
internal static class CurrentUseRules
{
    /// <summary>Lists what the stacks of these roles use beyond the roles and the rules.</summary>
    public static List<CurrentUse> Find(Snapshot state, IEnumerable<RoleGrant> roles, IReadOnlyList<string> rules) =>
        [
            .. from role in roles.Distinct()
            where role is { Role: Role.Deployer, Stack: not null }
            from use in Find(state, role.Stack!)
            where !use.Privilege.IsAllowedBy(rules)
            select use,
        ];

    /// <summary>Returns what a credential of this user gets for its roles; null if nothing.</summary>
    public static CredentialAllowance? Grant(Snapshot state, Caller user, IReadOnlyList<RoleGrant> roles)
    {
        var uses = Find(state, roles, user.AllowRules).ToLookup(use => use.IsOnHost, use => use.Privilege.Rule);
        return Limit(new([.. uses[true].Distinct()], [.. uses[false].Distinct()]), user, roles);
    }

    /// <summary>Returns the rules that the user's own roles cover; null if there are none.</summary>
    /// <param name="roles">Those of the credential. A rule counts in each stack that they may deploy.</param>
    public static CredentialAllowance? Limit(
        CredentialAllowance? allowance,
        Caller user,
        IReadOnlyList<RoleGrant> roles
    )
    {
        if (allowance is null)
            return null;
        var isOperator = roles
            .Where(role => role.Role >= Role.Deployer)
            .All(role => user.GetAccessLevel(role.Stack) >= AccessLevel.Operate);
        var limited = new CredentialAllowance(
            isOperator ? allowance.HostRules : [],
            isOperator || user.Access >= AccessLevel.Write ? allowance.CrossStackRules : []
        );
        return limited is { HostRules: [], CrossStackRules: [] } ? null : limited;
    }

    private static IEnumerable<CurrentUse> Find(Snapshot state, string stack)
    {
        if (state.FindRunningRevision(stack) is not { } revision)
            return [];
        var spec = new StackSpec(stack, revision.Services, revision.Networks, revision.Volumes);
        return
        [
            .. StackHostPrivilegeDetector
                .Detect(state, spec)
                .Select(privilege => new CurrentUse(stack, privilege, IsOnHost: true)),
            .. CrossStackReferenceFinder
                .Find(state, spec)
                .Select(privilege => new CurrentUse(stack, privilege, IsOnHost: false)),
        ];
    }
}

/// <summary>A setting of a deployed stack for which its deployer needs an allow rule.</summary>
/// <param name="IsOnHost">It gives access to the nodes; otherwise, it uses what belongs to another stack.</param>
internal sealed record CurrentUse(string Stack, Privilege Privilege, bool IsOnHost);
