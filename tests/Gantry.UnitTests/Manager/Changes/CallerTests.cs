using Gantry.Manager.Changes;
using Gantry.Model.Services;

namespace Gantry.UnitTests.Manager.Changes;

public sealed class CallerTests
{
    [Theory]
    // A role in the stack shop only adds access, and only there.
    [InlineData(AccessLevel.Read, AccessLevel.Write, "shop", AccessLevel.Write)]
    [InlineData(AccessLevel.Write, AccessLevel.Read, "shop", AccessLevel.Write)]
    [InlineData(AccessLevel.Read, AccessLevel.Write, "bank", AccessLevel.Read)]
    [InlineData(AccessLevel.Read, AccessLevel.Write, null, AccessLevel.Read)]
    internal void The_higher_role_counts(AccessLevel inCluster, AccessLevel inShop, string? stack, AccessLevel expected)
    {
        var caller = new Caller("ada", inCluster)
        {
            Stacks = new Dictionary<string, AccessLevel> { ["shop"] = inShop },
        };

        Assert.Equal(expected, caller.GetAccessLevel(stack));
    }

    [Theory]
    [InlineData("shop", true)]
    [InlineData("bank", false)]
    [InlineData(null, false)]
    public void A_caller_who_is_limited_to_a_stack_sees_nothing_else(string? stack, bool canSee) =>
        Assert.Equal(canSee, new Caller("ada", AccessLevel.Write) { Stack = "shop" }.CanSee(stack));

    [Theory]
    [InlineData(AccessLevel.Write, "shop", "", false)]
    [InlineData(AccessLevel.Write, "shop", "external.volumes=bank_logs", false)]
    [InlineData(AccessLevel.Write, "shop", "external.volumes=bank_data", true)]
    [InlineData(AccessLevel.Write, null, "", true)]
    [InlineData(AccessLevel.Operate, "shop", "", true)]
    internal void A_deployer_of_one_stack_needs_a_rule_for_the_volume_of_another(
        AccessLevel access,
        string? stack,
        string rule,
        bool isAllowed
    )
    {
        var caller = new Caller("ada", access) { Stack = stack, AllowRules = [rule] };

        var refusal = caller.CheckCrossStackAccess([Privilege.Create(PrivilegeField.ExternalVolumes, "bank_data")]);

        Assert.Equal(isAllowed, refusal is null);
    }
}
