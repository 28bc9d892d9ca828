using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing;

namespace Gantry.SystemTests.Network;

/// <summary>
/// Debian's firewall begins with <c>flush ruleset</c>, and the engine puts its rules back only when it restarts
/// (moby#12294).
/// </summary>
[Trait(Tier.Name, Tier.Smoke)]
[Trait(Tier.Name, Tier.EveryEngine)]
public sealed class FirewallReloadTests
{
    private const string Compose = """
        services:
          web:
            image: busybox:1.36
            command: httpd -f -p 8080 -h /etc
            stop_signal: SIGKILL
            ports: ["8080:8080"]
          stranger: {image: "busybox:1.36", command: sleep infinity, stop_signal: SIGKILL, networks: [other]}
        networks: {other: {}}
        """;

    [Fact]
    public async Task Published_ports_egress_and_isolation_are_restored_without_the_engine()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var cluster = await LabCluster.StartAsync(workers: 0, ct);
        var (machine, stack) = (cluster.ServerMachine, RandomStack.CreateName("reload"));
        await cluster.Server.DeployAndWaitAsync(stack, Compose, ct);
        var web = await ExecInServiceAsync("web", "hostname -i");

        await machine.Network.RunAsync(
            ct,
            "sh",
            "-c",
            "iptables -P FORWARD ACCEPT; iptables -F; iptables -t nat -F; nft flush ruleset"
        );

        await Eventually.HoldsAsync(
            async _ => await ReachesAsync("web", LabSwitch.GetAddress(254)),
            Eventually.WaitTimeout,
            () => cluster.FormatDiagnosticsAsync("a container reaches a neighbour of its node"),
            ct
        );
        Assert.Contains(
            "root",
            await cluster.Lab.Switch.RunAsync(
                ct,
                "busybox",
                "wget",
                "-q",
                "-O",
                "-",
                $"http://{machine.Address}:8080/passwd"
            ),
            StringComparison.Ordinal
        );
        Assert.False(await ReachesAsync("stranger", web));

        async Task<bool> ReachesAsync(string service, string address) =>
            await ExecInServiceAsync(service, $"ping -c 1 -W 1 {address} >/dev/null && echo yes || true") == "yes";

        async Task<string> ExecInServiceAsync(string service, string script) =>
            (
                await machine.Engine.RunDockerAsync(
                    ct,
                    "exec",
                    machine.Engine.Running().Single(c => c.Slot == $"{stack}_{service}.1").Name,
                    "sh",
                    "-c",
                    script
                )
            ).Trim();
    }
}
