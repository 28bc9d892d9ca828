using Gantry.DockerTests.Testing;
using Gantry.Worker.Networking;

namespace Gantry.DockerTests.Networking;

public sealed class IptablesForwardRuleTests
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

            await new IptablesForwardRule("ours", tool).EnsureAsync(ct);

            var rules = await HostTool.RunAsync(ct, tool, "-S", "DOCKER-USER");
            Assert.Equal(["ACCEPT", "RETURN"], rules.Split('\n').Skip(1).Select(rule => rule.Split(' ')[^1]));
        }
        finally
        {
            await HostTool.TryRunAsync(CancellationToken.None, "ip", "netns", "del", folder.Name);
            folder.Delete(recursive: true);
        }
    }
}
