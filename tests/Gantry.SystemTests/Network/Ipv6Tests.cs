using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Network;

/// <summary>
/// Networks with <c>enable_ipv6</c> span machines as others do. <c>./dev test-long engines</c> runs it on newer
/// engines, too.
/// </summary>
public sealed class Ipv6Tests
{
    private const string Fixed = "fd00:6::10";

    /// <summary>
    /// One network with a subnet from the file, one without, and an internal one; the page shows the replica's host
    /// name and the client's address.
    /// </summary>
    private const string Compose = """
        x-base: &base {image: "busybox:1.36", stop_signal: SIGKILL, command: sleep infinity, deploy: {mode: global}}
        x-web: &web
          <<: *base
          command:
            - sh
            - -c
            - mkdir /cgi-bin; printf '#!/bin/sh\necho; echo $$(hostname) $$REMOTE_ADDR' >/cgi-bin/who; chmod +x /cgi-bin/who; exec httpd -f -p 8080 -h /
        services:
          web: {<<: *web}
          fixed: {<<: *web, networks: {default: {ipv6_address: "fd00:6::10"}}, deploy: {placement: {constraints: [node.hostname == m2]}}}
          db: {<<: *web, networks: [back]}
          client: {<<: *base, networks: [default, back]}
          stranger: {<<: *base, networks: [other]}
        networks:
          default: {enable_ipv6: true, ipam: {config: [{subnet: "fd00:6::/112"}]}}
          back: {enable_ipv6: true, internal: true}
          other: {enable_ipv6: true}
        """;

    private readonly string _stack = RandomStack.CreateName("six");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    /// <summary>
    /// for-linux#973, moby#47125: containers on different nodes of a swarm get the same IPv6 address.
    /// </summary>
    [Fact]
    public async Task Containers_on_two_machines_have_addresses_of_their_own_and_reach_only_their_networks()
    {
        await using var cluster = await LabCluster.StartAsync(workers: 1, Ct);
        var machines = cluster.Lab.Machines;
        await cluster.Server.DeployAndWaitAsync(_stack, Compose, Ct);

        await UntilAllIsReachedAsync(cluster);
        var replicas = await GetAddressesAsync(machines[0], "tasks.web");
        foreach (var machine in machines)
        {
            var targets = replicas.Append(Fixed).Concat(await GetAddressesAsync(machine, "web"));
            Assert.All(await Task.WhenAll(targets.Select(a => RequestAsync(machine, "stranger", a))), answer =>
                Assert.Equal("", answer)
            );
            Assert.Equal("", await ShellAsync(machine, "db", "ping -6 -c 1 -W 1 fd00:6::1 | grep 'bytes from'"));
            Assert.NotEqual("", await ShellAsync(machine, "client", "ping -6 -c 1 -W 5 fd00:6::1 | grep 'bytes from'"));
        }

        // On the container's own machine, the engine answers this.
        Assert.Contains(
            $"1.fixed.{_stack}.gantry.internal",
            await ShellAsync(machines[0], "client", $"nslookup {Fixed}"),
            StringComparison.Ordinal
        );

        // External changes to the network configuration are repaired.
        await machines[1]
            .Network.RunAsync(
                Ct,
                "sh",
                "-c",
                "nft delete table ip6 $(nft list tables ip6 | grep -o 'gantry_.*'); ip -6 neigh flush proxy; ip -6 route flush root fd00:6::/112 dev $(ip -br link | grep -o '^gantry[a-z0-9]*')"
            );
        await UntilAllIsReachedAsync(cluster);

        (await cluster.RunGantryAsync(Ct, "cluster", "update", "--mesh", "off")).ExpectSuccess();
        await Eventually.HoldsAsync(
            async ct =>
                !(await machines[1].Network.RunAsync(ct, "ip", "-br", "link")).Contains(
                    "gantry",
                    StringComparison.Ordinal
                ),
            Eventually.WaitTimeout,
            () => cluster.FormatDiagnosticsAsync("WireGuard is gone"),
            Ct
        );
        await UntilAllIsReachedAsync(cluster);
        (await cluster.RunGantryAsync(Ct, "network", "check")).ExpectSuccess();

        var worker = cluster.Workers[0];
        await worker.KillAsync(Ct);
        await worker.Machine.Network.RunAsync(
            Ct,
            GantryBinary.Path,
            "worker",
            "uninstall",
            "--data-dir",
            worker.DataDirectory,
            "--engine",
            $"unix://{worker.Machine.Engine.SocketPath}",
            "--yes"
        );
        Assert.Equal(
            "",
            await worker.Machine.Network.RunAsync(
                Ct,
                "sh",
                "-c",
                "(nft list ruleset; ip6tables -S; ip address; ip route; ip -6 route) 2>&1 | grep -E 'gantry|fd00:6|fe80::6761|10\\.128\\.' || true"
            )
        );
    }

    private async Task UntilAllIsReachedAsync(LabCluster cluster)
    {
        var problem = "";
        foreach (var machine in cluster.Lab.Machines)
        {
            foreach (var service in (string[])["web", "db"])
                await Eventually.HoldsAsync(
                    async _ => (problem = await GetProblemAsync(machine, service)) is null,
                    Eventually.WaitTimeout,
                    () => cluster.FormatDiagnosticsAsync($"{machine.Name}: {problem}"),
                    Ct
                );
            Assert.Equal([Fixed], await GetAddressesAsync(machine, "tasks.fixed"));
            await Eventually.HoldsAsync(
                async _ => await RequestAsync(machine, "client", Fixed) != "",
                Eventually.WaitTimeout,
                () => cluster.FormatDiagnosticsAsync($"{machine.Name} reaches {Fixed}"),
                Ct
            );
        }
    }

    /// <returns>Null if the client reaches both replicas, by their addresses and by that of the service.</returns>
    private async Task<string?> GetProblemAsync(LabMachine machine, string service)
    {
        var (replicas, ofAll) = (
            await GetAddressesAsync(machine, $"tasks.{service}"),
            await GetAddressesAsync(machine, service)
        );
        if (replicas.Count != 2 || ofAll.Count != 1 || replicas.Contains(ofAll[0]))
            return $"{service} is {string.Join(' ', ofAll)}, its replicas are {string.Join(' ', replicas)}";
        var direct = (await Task.WhenAll(replicas.Select(a => RequestAsync(machine, "client", a))))
            .Select(a => a.Split(' '))
            .ToList();
        if (direct.Exists(a => a.Length != 2) || direct[0][0] == direct[1][0] || direct[0][1] != direct[1][1])
            return $"two replicas of {service} must see the same caller: {string.Join("; ", direct.Select(a => string.Join(' ', a)))}";
        string[] inTurn =
        [
            await RequestAsync(machine, "client", ofAll[0]),
            await RequestAsync(machine, "client", ofAll[0]),
        ];
        return inTurn.Select(a => a.Split(' ')[0]).ToHashSet().SetEquals(direct.Select(a => a[0]))
            ? null
            : $"{ofAll[0]} led to {string.Join("; ", inTurn)}";
    }

    private async Task<IReadOnlyList<string>> GetAddressesAsync(LabMachine machine, string name) =>
        [
            .. (await ShellAsync(machine, "client", $"nslookup -type=aaaa {name} | sed 1,3d | grep ^Address"))
                .Split('\n', StringSplitOptions.RemoveEmptyEntries)
                .Select(l => l.Split(' ')[^1])
                .Distinct(),
        ];

    /// <returns>The replica's host name and the address that it saw; empty if nobody answers.</returns>
    private Task<string> RequestAsync(LabMachine machine, string service, string address) =>
        ShellAsync(machine, service, $"timeout 2 wget -q -O - http://[{address}]:8080/cgi-bin/who 2>/dev/null");

    private async Task<string> ShellAsync(LabMachine machine, string service, string script)
    {
        var container = machine
            .Engine.Running()
            .Single(c => c.Name.StartsWith($"{_stack}-{service}", StringComparison.Ordinal));
        return (
            await machine.Engine.RunDockerAsync(Ct, "exec", container.Name, "sh", "-c", $"{script} || true")
        ).Trim();
    }
}
