using Gantry.Worker.Networking;

namespace Gantry.Tests.Networking;

public sealed class IptablesForwardRuleTests
{
    [Fact]
    public void The_rule_is_inserted_before_the_engine_return_rule_and_after_blocking_rules()
    {
        Assert.Equal(1, IptablesForwardRule.FindInsertPosition(["-A DOCKER-USER -j RETURN"]));
        Assert.Equal(
            3,
            IptablesForwardRule.FindInsertPosition([
                "-A DOCKER-USER -s 192.0.2.0/24 -j DROP",
                "-A DOCKER-USER -i eth1 -j RETURN",
                "-A DOCKER-USER -j RETURN",
            ])
        );
        Assert.Equal(2, IptablesForwardRule.FindInsertPosition(["-A DOCKER-USER -s 192.0.2.0/24 -j DROP"]));
        Assert.Equal(1, IptablesForwardRule.FindInsertPosition([]));
    }

    /// <summary>
    /// moby#12294: <c>iptables -F</c> keeps the engine's chains and the policy, but not the rule that calls them.
    /// </summary>
    [Fact]
    public void The_engine_chain_counts_only_while_a_rule_jumps_to_it()
    {
        Assert.True(
            IptablesForwardRule.CallsEngineChain(["-A FORWARD -j DOCKER-USER", "-A FORWARD -j DOCKER-FORWARD"])
        );
        Assert.False(IptablesForwardRule.CallsEngineChain(["-A FORWARD -j ufw-before-forward"]));
        Assert.False(IptablesForwardRule.CallsEngineChain([]));
    }
}
