using System.Net;
using System.Net.Sockets;
using System.Text;
using Gantry.Client.Routes;
using Gantry.Model.Conditions;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Network;

/// <summary>
/// Containers on three machines find and reach each other, as if they were on one. <c>./dev test-long engines</c> runs
/// it on newer engines, too.
/// </summary>
public sealed class MeshTests
{
    private const int Port = 8080;
    private const int OtherPort = 8081;

    /// <summary>
    /// A shell expression for the mesh interface. <c>wg show interfaces</c> would also list those of other machines,
    /// because they share a file system.
    /// </summary>
    private const string MeshLink =
        "$(ip -o route show | grep -o 'dev gantry[^ ]* scope link src' | head -n 1 | cut -d' ' -f2)";

    /// <summary>
    /// Two global services on a shared network. The client's default route goes through another network, whose name
    /// sorts first.
    /// </summary>
    private const string Shop = """
        services:
          web:
            image: busybox:1.36
            command: ["sh", "-c", "hostname -i | cut -d' ' -f1 >/index.html; exec httpd -f -vv -p 8080 -h /"]
            ports: ["8080:8080"]
            healthcheck: {test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:8080/"], interval: 1s}
            deploy: {mode: global}
          client:
            image: busybox:1.36
            command: sleep 100000
            networks: [default, a_first]
            deploy: {mode: global}
        networks:
          a_first:
        """;

    /// <summary>Adds a custom subnet and a service with a fixed address in it.</summary>
    private const string WithSubnet = """
          fixed:
            image: busybox:1.36
            command: ["sh", "-c", "echo fixed >/index.html; exec httpd -f -p 8080 -h /"]
            networks: {default: {ipv4_address: 172.29.0.77}}
            ports: ["8053:5353/udp"]
        networks:
          default: {ipam: {config: [{subnet: 172.29.0.0/24}]}}
        """;

    private const string Stranger = """
        services:
          web:
            image: busybox:1.36
            command: ["sh", "-c", "hostname -i | cut -d' ' -f1 >/index.html; exec httpd -f -p 8080 -h /"]
            healthcheck: {test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:8080/"], interval: 1s}
            deploy: {mode: global}
          client:
            image: busybox:1.36
            command: sleep 100000
            deploy: {mode: global}
        """;

    /// <summary>Healthy once they reach each other by their host names: swarmkit#2325, moby#36737.</summary>
    private const string Peers = """
        services:
          member:
            image: busybox:1.36
            hostname: "member-{{.Task.Slot}}"
            command: httpd -f -p 8080 -h /etc
            healthcheck: {test: "for i in 1 2 3; do wget -q -O - member-$$i:8080/hostname | grep -qx member-$$i || exit 1; done", interval: 1s, timeout: 30s, start_period: 5m}
            deploy: {replicas: 3, placement: {max_replicas_per_node: 1}}
        """;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_service_is_reachable_by_name_and_port_from_every_machine_but_isolated_from_outsiders()
    {
        await using var cluster = await LabCluster.StartAsync(workers: 2, Ct);
        var machines = cluster.Lab.Machines;
        var (shop, stranger) = (RandomStack.CreateName("shop"), RandomStack.CreateName("stranger"));
        await cluster.Server.DeployAndWaitAsync(shop, Shop, Ct);
        await cluster.Server.DeployAndWaitAsync(stranger, Stranger, Ct);
        await cluster.Lab.Switch.RecordAsync(Ct);

        await CheckAsync(shop, Port);
        var own = RandomStack.CreateName("own");
        await cluster.Server.DeployAndWaitAsync(
            own,
            Shop.Replace("8080:8080", $"{OtherPort}:8080", StringComparison.Ordinal)
                .Replace("networks:\n  a_first:", $"{WithSubnet}\n  a_first:", StringComparison.Ordinal),
            Ct
        );
        await CheckAsync(own, OtherPort);
        foreach (var machine in machines)
        {
            Assert.Equal("fixed", await RequestAsync(machine, own, "172.29.0.77"));
            Assert.Equal("fixed", await RequestAsync(machine, own, "fixed"));
        }

        // The only traffic outside WireGuard is from workers to the manager and from a client to published ports.
        var seen = await cluster.Lab.Switch.ReadTrafficAsync(Ct);
        Assert.Equal(
            ["17:51820", "6:4000", $"6:{Port}", $"6:{OtherPort}"],
            seen.Select(s => $"{s.Protocol}:{s.Port}").Distinct().Order(StringComparer.Ordinal)
        );
        Assert.Subset(
            machines.Select(m => m.Address).ToHashSet(),
            seen.SelectMany(s => new[] { s.From, s.To }).ToHashSet()
        );

        await AssertUdpPortIsOnEveryMachineAsync(cluster, own);

        // External changes to the rules are repaired within five seconds.
        var table = await machines[1]
            .Network.RunAsync(
                Ct,
                "sh",
                "-c",
                "table=$(nft list tables | grep -o 'gantry_.*'); nft delete table ip $table && echo $table"
            );
        await Eventually.HoldsAsync(
            async ct =>
                (await machines[1].Network.RunAsync(ct, "nft", "list", "tables", "ip")).Contains(
                    table,
                    StringComparison.Ordinal
                ),
            Eventually.WaitTimeout,
            () => cluster.FormatDiagnosticsAsync("the table is back"),
            Ct
        );
        await Eventually.HoldsAsync(
            async ct =>
                (await cluster.RunGantryAsync(ct, "network", "check")).ExitCode == 0
                && (await cluster.RunGantryAsync(ct, "events")).Output.Contains(
                    "node.rules_repaired",
                    StringComparison.Ordinal
                ),
            Eventually.WaitTimeout,
            () => cluster.FormatDiagnosticsAsync("the packet rules are repaired"),
            Ct
        );

        // External changes to the mesh are repaired too.
        var events = await RepairsAsync();
        await machines[1]
            .Network.RunAsync(
                Ct,
                "sh",
                "-c",
                $"link={MeshLink}; wg set $link peer $(wg show $link peers | head -n 1) remove"
            );
        await Eventually.HoldsAsync(
            async ct => await machines[1].Network.RunAsync(ct, "sh", "-c", $"wg show {MeshLink} peers | wc -l") == "2",
            Eventually.WaitTimeout,
            () => cluster.FormatDiagnosticsAsync("the mesh is repaired"),
            Ct
        );
        await Eventually.HoldsAsync(
            async _ => await RepairsAsync() > events,
            Eventually.WaitTimeout,
            () => cluster.FormatDiagnosticsAsync("an event tells of the repair"),
            Ct
        );

        // Without a virtual IP, the name resolves to the replicas.
        await cluster.Server.DeployAndWaitAsync(
            shop,
            Shop.Replace("{mode: global}", "{mode: global, endpoint_mode: dnsrr}", StringComparison.Ordinal),
            Ct
        );
        await Eventually.HoldsAsync(
            async ct => (await GetAddressesAsync(machines[1], shop, "web")).Count == machines.Count,
            Eventually.WaitTimeout,
            () => cluster.FormatDiagnosticsAsync("the name resolves to all replicas"),
            Ct
        );
        await cluster.Server.DeployAndWaitAsync(RandomStack.CreateName("peers"), Peers, Ct);

        async Task<int> RepairsAsync() =>
            (await cluster.RunGantryAsync(Ct, "events")).Output.Split("node.rules_repaired").Length;

        async Task CheckAsync(string stack, int port)
        {
            foreach (var machine in machines)
            {
                // Each replica responds on its own address. The virtual IP reaches the replicas in turn.
                var addresses = await GetAddressesAsync(machine, stack, "tasks.web");
                HashSet<string> all = [.. addresses];
                Assert.Equal(machines.Count, all.Count);
                var ofAll = Assert.Single(await GetAddressesAsync(machine, stack, "web"));
                Assert.Equal(all, await AnswersAsync(() => RequestAsync(machine, stack, ofAll)));
                foreach (var address in addresses)
                    Assert.Equal(address, await RequestAsync(machine, stack, address));

                Assert.Equal([ofAll], await GetAddressesAsync(machine, stack, $"web.{stack}"));
                Assert.Equal([ofAll], await GetAddressesAsync(machine, stack, $"web.{stack}.gantry.internal"));

                // Neither stack can reach the containers of the other.
                var others = await GetAddressesAsync(machine, stranger, "tasks.web");
                Assert.Equal(others, await Task.WhenAll(others.Select(a => RequestAsync(machine, stranger, a))));
                Assert.All(await Task.WhenAll(others.Select(a => RequestAsync(machine, stack, a))), answer =>
                    Assert.Equal("", answer)
                );
                Assert.All(
                    await Task.WhenAll(addresses.Append(ofAll).Select(a => RequestAsync(machine, stranger, a))),
                    answer => Assert.Equal("", answer)
                );
                Assert.Empty(await GetAddressesAsync(machine, stranger, $"web.{stack}"));
                await AssertOnlyPortsAreOpenAsync(cluster.Lab.Switch, machine, [.. addresses, ofAll, .. others]);

                Assert.Equal(
                    all,
                    await AnswersAsync(() => RequestAsync(machines[0], $"http://{machine.Address}:{port}/"))
                );
                Assert.Equal(all, await AnswersAsync(() => RequestAsync(machine, $"http://[::1]:{port}/")));
            }
        }

        // Connections are balanced round-robin, but the rotation restarts when a node rewrites its rules.
        async Task<HashSet<string>> AnswersAsync(Func<Task<string>> ask)
        {
            HashSet<string> answers = [];
            for (var i = 0; i < 3 * machines.Count && answers.Count < machines.Count; i++)
                answers.Add(await ask());
            return answers;
        }
    }

    [Fact]
    public async Task A_firewall_that_blocks_the_mesh_is_reported_and_the_ingress_avoids_the_replica_behind_it()
    {
        await using var cluster = await LabCluster.StartAsync(workers: 1, Ct);
        var routed = Stranger.Replace(
            "  client:",
            "    x-gantry: {ingress: {host: shop.test, port: 8080}}\n  client:",
            StringComparison.Ordinal
        );
        await cluster.Server.DeployAndWaitAsync(RandomStack.CreateName("blocked"), routed, Ct);

        await cluster.ServerMachine.Network.RunAsync(
            Ct,
            "sh",
            "-c",
            "iptables -w -I INPUT -p udp --dport 51820 -j DROP"
        );

        await Eventually.HoldsAsync(
            async ct =>
                (await cluster.RunGantryAsync(ct, "conditions")).Output.Contains(
                    ConditionReason.NodeIsolated,
                    StringComparison.Ordinal
                )
                && (await cluster.Server.Api.GetAsync(NetworkApi.GetStatus, ct)).Nodes.Count(node =>
                    node.Ingress is [{ Backends: [var backend] }] && node.Containers.Any(c => c.Address == backend)
                ) == 2,
            2 * Eventually.WaitTimeout,
            () => cluster.FormatDiagnosticsAsync("a node is isolated, and each ingress uses only the local replica"),
            Ct
        );
        var check = (await cluster.RunGantryAsync(Ct, "network", "check")).Expect(1);
        Assert.Contains("gets no response from m2", check.Output + check.Errors, StringComparison.Ordinal);
        var worker = cluster.Workers[0].Machine;
        await worker.Network.RunAsync(Ct, "curl", "-fsH", "Host: shop.test", worker.Address);
    }

    [Fact]
    public async Task A_machine_is_reachable_after_its_address_changes()
    {
        await using var cluster = await LabCluster.StartAsync(workers: 1, Ct);
        var (worker, stack) = (cluster.Workers[0], RandomStack.CreateName("moved"));
        await worker.KillAsync(Ct);
        worker.DetectsAddress = true;
        worker.StartAgain();
        await cluster.Server.DeployAndWaitAsync(stack, Stranger, Ct);
        var moved = LabSwitch.GetAddress(102);

        await worker.Machine.Network.RunAsync(
            Ct,
            "sh",
            "-c",
            $"way=$(ip route show default); ip -4 address flush dev eth0; ip address add {moved}/24 dev eth0; ip route add $way"
        );

        await Eventually.HoldsAsync(
            async ct => (await cluster.Server.Api.GetNodesAsync(ct)).Items.Any(n => n.Address == moved),
            Eventually.WaitTimeout,
            () => cluster.FormatDiagnosticsAsync($"a node has the address {moved}"),
            Ct
        );
        await WaitUntilAllAnswerAsync(cluster, stack);
    }

    [Fact]
    public async Task A_machine_whose_name_does_not_resolve_does_not_break_the_mesh()
    {
        await using var cluster = await LabCluster.StartAsync(workers: 2, Ct);
        var (worker, stack) = (cluster.Workers[1], RandomStack.CreateName("named"));
        await worker.KillAsync(Ct);
        worker.DetectsAddress = true;

        worker.StartAgain("--advertise", "nowhere.test");

        await Eventually.HoldsAsync(
            async ct => (await cluster.Server.Api.GetNodesAsync(ct)).Items.Any(n => n.Address == "nowhere.test"),
            Eventually.WaitTimeout,
            () => cluster.FormatDiagnosticsAsync("a node has the name as its address"),
            Ct
        );
        await cluster.WaitUntilReadyAsync(Eventually.WaitTimeout, Ct);
        await cluster.Server.DeployAndWaitAsync(stack, Stranger, Ct);

        // As after a boot, all peers must be set up again.
        await cluster.ServerMachine.Network.RunAsync(Ct, "sh", "-c", $"ip link delete {MeshLink}");
        await WaitUntilAllAnswerAsync(cluster, stack);
    }

    [Fact]
    public async Task Large_responses_pass_a_path_that_silently_drops_large_packets()
    {
        await using var cluster = await LabCluster.StartAsync(workers: 1, Ct);
        var (first, stack) = (cluster.ServerMachine, RandomStack.CreateName("mtu"));
        foreach (var machine in cluster.Lab.Machines)
        {
            // With segmentation offload, the filter would see several packets as one.
            await machine.Network.RunAsync(Ct, "ip", "link", "set", "eth0", "gso_max_segs", "1");
            await machine.Network.RunAsync(
                Ct,
                "nft",
                """
                table ip narrow {
                  chain in { type filter hook prerouting priority -450; iifname eth0 ip protocol icmp drop; iifname eth0 ip protocol udp ip length > 1400 drop; }
                }
                """
            );
        }

        await cluster.Server.DeployAndWaitAsync(stack, Shop, Ct);

        // 1400 bytes, less 60 of headers, in WireGuard's steps of 16.
        await WaitForMtuAsync(1328);
        var size = await ShellAsync(first, stack, "wc -c </bin/busybox");
        var addresses = await GetAddressesAsync(first, stack, "tasks.web");
        Assert.Equal(
            [size, size],
            await Task.WhenAll(
                addresses.Select(address =>
                    ShellAsync(first, stack, $"timeout 60 wget -q -O - http://{address}:{Port}/bin/busybox | wc -c")
                )
            )
        );
        Assert.Contains(
            "packets of 1328 bytes pass",
            (await cluster.RunGantryAsync(Ct, "doctor")).Output,
            StringComparison.Ordinal
        );

        foreach (var machine in cluster.Lab.Machines)
            await machine.Network.RunAsync(Ct, "nft", "delete table ip narrow");
        (await cluster.RunGantryAsync(Ct, "cluster", "update", "--mesh-mtu", "1380")).ExpectSuccess();
        await WaitForMtuAsync(1380);

        Task WaitForMtuAsync(int mtu) =>
            Eventually.HoldsAsync(
                async ct =>
                    (await cluster.RunGantryAsync(ct, "network", "mesh"))
                        .Output.Split('\n')
                        .Count(line => line.TrimEnd().EndsWith($" {mtu}", StringComparison.Ordinal)) == 2,
                Eventually.WaitTimeout,
                () => cluster.FormatDiagnosticsAsync($"both nodes have the MTU {mtu}"),
                Ct
            );
    }

    [Fact]
    public async Task A_machine_behind_NAT_with_a_small_MTU_stays_reachable_while_its_peers_change()
    {
        await using var cluster = await LabCluster.StartAsync(workers: 1, Ct);
        var (first, behind, stack) = (cluster.ServerMachine, cluster.Lab.Machines[1], RandomStack.CreateName("nat"));
        await behind.Network.RunAsync(
            Ct,
            "nft",
            """
            table ip router {
              chain out { type filter hook postrouting priority 300; udp sport 51820 udp sport set 40000; }
              chain in { type filter hook prerouting priority -350; udp dport 51820 drop; udp dport 40000 udp dport set 51820; }
            }
            """
        );
        await first.Network.RunAsync(Ct, "ip", "route", "add", behind.Address, "dev", "eth0", "mtu", "1400");
        await cluster.Server.DeployAndWaitAsync(stack, Shop, Ct);
        var addresses = await GetAddressesAsync(behind, stack, "tasks.web");
        await Eventually.HoldsAsync(
            async _ =>
                addresses.SequenceEqual(await Task.WhenAll(addresses.Select(a => RequestAsync(behind, stack, a)))),
            Eventually.WaitTimeout,
            () => cluster.FormatDiagnosticsAsync("both replicas answer"),
            Ct
        );

        // A subnet of its own gives each node further addresses, which the other one has to allow.
        await cluster.Server.DeployAndWaitAsync(RandomStack.CreateName("own"), $"{Stranger}\n{WithSubnet}", Ct);

        Assert.Contains(
            $"{behind.Address}:40000",
            await first.Network.RunAsync(Ct, "sh", "-c", $"wg show {MeshLink} endpoints"),
            StringComparison.Ordinal
        );
        await Eventually.HoldsAsync(
            async ct =>
                (await cluster.RunGantryAsync(ct, "network", "mesh"))
                    .Output.Split('\n')
                    .Any(l =>
                        l.Contains($"{behind.Address}:40000", StringComparison.Ordinal)
                        && l.Contains("1320", StringComparison.Ordinal)
                    ),
            Eventually.WaitTimeout,
            () =>
                cluster.FormatDiagnosticsAsync("the mesh has the endpoint behind the router, and the MTU of the path"),
            Ct
        );

        // Simulate a firewall that drops ICMP, so the sender does not learn that its packets are too large.
        foreach (var machine in cluster.Lab.Machines)
            await machine.Network.RunAsync(
                Ct,
                "iptables",
                "-w",
                "-I",
                "OUTPUT",
                "-p",
                "icmp",
                "--icmp-type",
                "fragmentation-needed",
                "-j",
                "DROP"
            );
        var size = await ShellAsync(first, stack, "wc -c </bin/busybox");
        foreach (var address in addresses)
            Assert.Equal(
                size,
                await ShellAsync(first, stack, $"timeout 60 wget -q -O - http://{address}:{Port}/bin/busybox | wc -c")
            );

        // The container on the other machine sees the client's address.
        var client = (
            await ShellAsync(first, stack, "ip -o -4 address show scope global | awk -F'[ /]+' '{ print $4 }'")
        ).Split('\n');
        var log = (await cluster.RunGantryAsync(Ct, "logs", $"{stack}_web")).ExpectSuccess().Errors.Split('\n');
        var requests = log.Where(l => l.Contains("/bin/busybox", StringComparison.Ordinal)).ToList();
        Assert.Equal(2, requests.Count);
        Assert.All(requests, request =>
            Assert.Contains(client, address => request.Contains($"{address}]", StringComparison.Ordinal))
        );
    }

    // Debian's busybox has no UDP server: the test answers from inside the container's network.
    [Fact]
    public async Task With_the_rules_of_ufw_docker_the_nodes_reach_each_other_and_a_port_stays_closed_to_the_internet()
    {
        await using var cluster = await LabCluster.StartAsync(workers: 1, Ct);
        var (machines, neighbour) = (cluster.Lab.Machines, cluster.Lab.Switch);
        const string Rules = """
            iptables -w -I DOCKER-USER -d 10.0.0.0/8 -m conntrack --ctstate NEW -j DROP
            iptables -w -I DOCKER-USER -s 10.0.0.0/8 -j RETURN
            iptables -w -I DOCKER-USER -m conntrack --ctstate RELATED,ESTABLISHED -j RETURN
            """;
        foreach (var machine in machines)
            await machine.Network.RunAsync(Ct, "sh", "-ec", Rules);
        var shop = RandomStack.CreateName("shop");

        await cluster.Server.DeployAndWaitAsync(shop, Shop, Ct);

        await WaitUntilAllAnswerAsync(cluster, shop);
        var address = machines[0].Address;
        Assert.NotEqual("", await neighbour.RunAsync(Ct, "sh", "-c", Asking("busybox nc", address)));
        var becomePublic = $"ip address add 203.0.113.2 dev switch; ip route add {address} dev switch src 203.0.113.2";
        await neighbour.RunAsync(Ct, "sh", "-ec", becomePublic);
        Assert.Equal("", await neighbour.RunAsync(Ct, "sh", "-c", Asking("busybox nc", address)));
        await machines[0]
            .Network.RunAsync(Ct, "sh", "-ec", $"iptables -w -I DOCKER-USER -p tcp --dport {Port} -j ACCEPT");
        Assert.NotEqual("", await neighbour.RunAsync(Ct, "sh", "-c", Asking("busybox nc", address)));
    }

    private static async Task AssertUdpPortIsOnEveryMachineAsync(LabCluster cluster, string stack)
    {
        var (engine, container) = cluster
            .Lab.Machines.SelectMany(m => m.Engine.Running(), (m, c) => (m.Engine, c))
            .Single(entry => entry.c.Name.StartsWith($"{stack}-fixed", StringComparison.Ordinal));
        using var server = NetworkNamespace.Open(
            $"/proc/{await engine.RunDockerAsync(Ct, "inspect", "-f", "{{.State.Pid}}", container.Id)}/ns/net",
            SocketType.Dgram,
            ProtocolType.Udp
        );
        server.Bind(new IPEndPoint(IPAddress.Any, 5353));
        var buffer = new byte[100];
        foreach (var machine in cluster.Lab.Machines)
        {
            // A connected socket accepts replies only from the address that it sent to.
            using var client = NetworkNamespace.Open(
                $"/run/netns/{cluster.Lab.Switch.Neighbour.Name}",
                SocketType.Dgram,
                ProtocolType.Udp
            );
            await client.ConnectAsync(IPAddress.Parse(machine.Address), 8053, Ct);
            await client.SendAsync("question"u8.ToArray(), Ct);
            var requested = await server
                .ReceiveFromAsync(buffer, new IPEndPoint(IPAddress.Any, 0), Ct)
                .AsTask()
                .WaitAsync(Eventually.WaitTimeout, Ct);
            await server.SendToAsync("answer"u8.ToArray(), requested.RemoteEndPoint, Ct);
            Assert.Equal(
                "answer",
                Encoding.ASCII.GetString(
                    buffer,
                    0,
                    await client.ReceiveAsync(buffer, Ct).AsTask().WaitAsync(Eventually.WaitTimeout, Ct)
                )
            );
        }
    }

    /// <summary>Asserts that a host outside the cluster cannot reach containers by routing through a node.</summary>
    private static async Task AssertOnlyPortsAreOpenAsync(
        LabSwitch neighbour,
        LabMachine machine,
        IReadOnlyList<string> containers
    )
    {
        foreach (var container in containers)
            await neighbour.RunAsync(Ct, "ip", "route", "replace", container, "via", machine.Address);
        Assert.All(await Task.WhenAll(containers.Select(RequestAsync)), answer => Assert.Equal("", answer));
        Assert.NotEqual("", await RequestAsync(machine.Address));

        async Task<string> RequestAsync(string address) =>
            await neighbour.RunAsync(Ct, "sh", "-c", Asking("busybox nc", address));
    }

    private static async Task WaitUntilAllAnswerAsync(LabCluster cluster, string stack) =>
        await Eventually.HoldsAsync(
            async _ =>
                await GetAddressesAsync(cluster.ServerMachine, stack, "tasks.web") is var all
                && all.Count == cluster.Lab.Machines.Count
                && all.SequenceEqual(
                    await Task.WhenAll(all.Select(a => RequestAsync(cluster.ServerMachine, stack, a)))
                ),
            Eventually.WaitTimeout,
            () => cluster.FormatDiagnosticsAsync("all replicas answer"),
            Ct
        );

    private static async Task<IReadOnlyList<string>> GetAddressesAsync(LabMachine machine, string stack, string name)
    {
        var answer = await ShellAsync(machine, stack, $"nslookup {name} | sed 1,3d");
        return
        [
            .. answer
                .Split('\n')
                .Where(l => l.StartsWith("Address", StringComparison.Ordinal))
                .Select(l => l.Split(' ')[^1])
                .Order(StringComparer.Ordinal),
        ];
    }

    private static Task<string> RequestAsync(LabMachine machine, string url) =>
        machine.Network.RunAsync(Ct, "busybox", "wget", "-q", "-O", "-", url);

    /// <returns>Empty if nobody answers.</returns>
    private static async Task<string> RequestAsync(LabMachine machine, string stack, string address) =>
        (await ShellAsync(machine, stack, Asking("nc", address))).Trim();

    private static string Asking(string nc, string address) =>
        $"printf 'GET / HTTP/1.0\\r\\n\\r\\n' | {nc} -w 2 {address} {Port} 2>/dev/null | tail -n 1";

    private static async Task<string> ShellAsync(LabMachine machine, string stack, string script)
    {
        var client = machine
            .Engine.Running()
            .Single(c => c.Name.StartsWith($"{stack}-client", StringComparison.Ordinal));
        return await machine.Engine.RunDockerAsync(Ct, "exec", client.Name, "sh", "-c", $"{script} || true");
    }
}
