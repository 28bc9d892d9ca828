using Gantry.Host.Files;
using Gantry.Testing.Docker;
using Gantry.Worker.Networking;

namespace Gantry.EngineTests.Networking;

public sealed class IptablesForwardRulesTests
{
    // With one rule less, the position is behind the RETURN. With two, iptables rejects it.
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task The_rule_takes_effect_although_another_program_deletes_rules_meanwhile(int deleted)
    {
        var ct = TestContext.Current.CancellationToken;
        var folder = Directory.CreateTempSubdirectory("gantry-iptables-");
        var (tool, iptables) = ($"{folder}/iptables", $"ip netns exec {folder.Name} iptables");
        await File.WriteAllTextAsync(
            tool,
            $"""
            #!/bin/sh
            case "$*" in *" -I "*) while {iptables} -D DOCKER-USER -j DROP 2>/dev/null; do :; done ;; esac
            exec {iptables} "$@"
            """,
            ct
        );
        try
        {
            await HostTool.RunAsync(
                ct,
                "sh",
                "-ec",
                $"""
                chmod +x {tool}; ip netns add {folder.Name}
                {iptables} -N DOCKER-USER; {iptables} -A FORWARD -j DOCKER-USER
                for i in $(seq {deleted}); do {iptables} -A DOCKER-USER -j DROP; done
                {iptables} -A DOCKER-USER -j RETURN
                """
            );

            await new IptablesForwardRules("ours", tool).EnsureAsync(ct);

            var rules = await HostTool.RunAsync(ct, tool, "-S", "DOCKER-USER");
            Assert.Equal(["ACCEPT", "RETURN"], rules.Split('\n').Skip(1).Select(rule => rule.Split(' ')[^1]));
        }
        finally
        {
            await HostTool.TryRunAsync(CancellationToken.None, "ip", "netns", "del", folder.Name);
            folder.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task The_rules_follow_those_of_the_administrator_precede_those_of_the_engine_and_leave_no_trace()
    {
        var ct = TestContext.Current.CancellationToken;
        using var folder = new WorkFolder("iptables");
        var name = Path.GetFileName(folder.FullPath);
        var tool = folder.Write("iptables", $"#!/bin/sh\nexec ip netns exec {name} iptables \"$@\"\n");
        try
        {
            await HostTool.RunAsync(
                ct,
                "sh",
                "-ec",
                $"""
                chmod +x {tool}; ip netns add {name}
                {tool} -N DOCKER-USER; {tool} -A FORWARD -j DOCKER-USER
                {tool} -A DOCKER-USER -i eth1 -j RETURN; {tool} -A DOCKER-USER -j RETURN
                {tool} -t raw -A PREROUTING -s 192.0.2.0/24 -j DROP
                {tool} -t raw -A PREROUTING -d 10.128.0.2 ! -i br-0a -j DROP
                """
            );
            var rules = new IptablesForwardRules("ours", tool);

            Assert.True(await rules.EnsureAsync(ct));

            Assert.Equal("RETURN ACCEPT RETURN DROP ACCEPT DROP", await ListTargetsAsync());
            Assert.False(await rules.EnsureAsync(ct));
            await rules.RemoveAsync(ct);
            Assert.Equal("RETURN RETURN DROP DROP", await ListTargetsAsync());
        }
        finally
        {
            await HostTool.TryRunAsync(CancellationToken.None, "ip", "netns", "del", name);
        }

        Task<string> ListTargetsAsync() =>
            HostTool.RunAsync(
                ct,
                "sh",
                "-c",
                $"({tool} -S DOCKER-USER; {tool} -t raw -S) | sed -n 's/.* -j //p' | xargs"
            );
    }
}
