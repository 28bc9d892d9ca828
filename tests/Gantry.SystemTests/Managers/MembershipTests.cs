using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Model.Managers;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Worker.Session.Https;

namespace Gantry.SystemTests.Managers;

/// <summary>Managers without workers, on loopback: their members, their keys, and who may speak to them.</summary>
public sealed class MembershipTests
{
    private const string Marker = "etcd.json";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_promotion_and_a_demotion_that_are_killed_at_every_step_complete_and_lose_nothing()
    {
        await using var cluster = new ManagerCluster(lab: null, size: 2, Ct);
        var (m1, m2) = (cluster.Nodes[0], cluster.Nodes[1]);
        await cluster.FoundAsync("etcd.before-head");
        await cluster.RunAsync(m1, "echo 1 | gantry secret create first -");

        m2.Start("promotion.before-marker");
        await RestartAfterEachAsync(
            cluster,
            m1,
            "etcd.before-marker",
            "etcd.after-marker",
            "managers.after-step",
            "managers.after-step"
        );
        await RestartAfterEachAsync(cluster, m2, "promotion.after-marker", "sqlite.before-switch");
        await RestartAfterEachAsync(cluster, m1, "");
        await cluster.WaitForManagersAsync(m2, 2);
        await cluster.RunAsync(m2, "echo 2 | gantry secret create second -; gantry node demote m1");
        await RestartAfterEachAsync(cluster, m2, "sqlite.after-switch", "");

        await cluster.WaitForStatusAsync(m2, status => status.Managers is [{ Node: "m2", DatabaseBytes: null }]);
        await cluster.RunAsync(m2, "gantry secret inspect first second; gantry health; gantry audit verify");
        await cluster.WaitUntilAsync(() => !File.Exists(Path.Combine(m1.DataDirectory, Marker)), "m1 is a worker");
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_promotion_fails_with_its_reason_while_a_peer_port_is_in_use(int blocked)
    {
        await using var cluster = new ManagerCluster(lab: null, size: 2, Ct);
        var (m1, port) = (cluster.Nodes[0], cluster.Nodes[blocked].PeerPort);
        using var other = new TcpListener(IPAddress.Loopback, port);
        other.Start();
        await cluster.FoundAsync();
        cluster.Nodes[1].Start();

        var status = await cluster.WaitForStatusAsync(m1, s => s.Managers is [_, { Role: ManagerItem.Failed }]);

        Assert.Contains($"127.0.0.1:{port}", status.Managers[1].Problem, StringComparison.Ordinal);
        Assert.False(File.Exists(Path.Combine(m1.DataDirectory, Marker)));
        other.Stop();
        Assert.Contains(
            "manager.promoted",
            await cluster.RunAsync(m1, "gantry node promote m2; gantry events -o json"),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_wiped_manager_costs_no_quorum_and_is_repaired_by_demoting_and_promoting_it()
    {
        await using var cluster = new ManagerCluster(lab: null, size: 3, Ct);
        await cluster.StartAsync();
        var (m1, m2) = (cluster.Nodes[0], cluster.Nodes[1]);

        await m1.Process.TerminateAsync(Ct);
        Directory.Delete(Path.Combine(m1.DataDirectory, "manager", "etcd"), recursive: true);
        m1.Start();
        await cluster.WaitForStatusAsync(m1, s => s.Managers[0] is { IsReachable: false, Problem: not null });

        (await m2.Admin.RunAsync(Ct, "node", "demote", "m3")).Expect(ExitCode.Error);
        (await m2.Admin.RunAsync(Ct, "node", "rm", "--force", "m3")).Expect(ExitCode.Error);
        await cluster.RunAsync(
            m2,
            "gantry node demote m1; gantry node promote m1; gantry cluster transfer-leader m1; gantry audit verify"
        );
        using var http = new HttpClient();
        Assert.Contains(
            "gantry_manager_is_leader{} 0",
            await http.GetStringAsync(new Uri(m2.Telemetry, "metrics"), Ct),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_manager_that_missed_all_rotations_leads_with_unlocked_secrets_and_its_backup_restores()
    {
        await using var cluster = new ManagerCluster(lab: null, size: 3, Ct);
        var (m1, m2, m3) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
        var passphrase = Path.Combine(m1.Folder, "passphrase");
        await File.WriteAllTextAsync(passphrase, "correct horse battery staple", Ct);
        m1.Command = ["server", "--secrets-passphrase-file", passphrase];
        await cluster.StartAsync();
        var remote = new GantryCommand(m1.Folder) { ["GANTRY_CONFIG"] = m1.ConfigPath, ["GANTRY_CONTEXT"] = m1.Name };

        await m3.Process.KillAsync(Ct);
        await cluster.RunAsync(
            remote,
            "echo 1 | gantry secret create first -; gantry secret rotate-key; gantry backup key > key; gantry ca rotate --detach"
        );
        await cluster.WaitUntilAsync(
            async () =>
                (await cluster.RunAsync(m1, "gantry ca inspect -o json")).Contains("\"m2\"", StringComparison.Ordinal)
                    is false,
            "m2 uses the new CA"
        );
        await cluster.RunAsync(remote, "gantry ca rotate --finish");
        m3.Start();
        await cluster.WaitForManagersAsync(m3, 3);
        await cluster.RunAsync(m2, "gantry cluster transfer-leader m3");
        await m1.Process.KillAsync(Ct);

        const string Check = "gantry health; gantry secret inspect first; gantry audit verify";
        await cluster.RunAsync(remote, $"{Check}; gantry cluster backup all.backup");
        await Task.WhenAll(m2.Process.KillAsync(Ct), m3.Process.KillAsync(Ct));
        Directory.Delete(m1.DataDirectory, recursive: true);
        m1.Command =
        [
            .. m1.Command,
            "--restore",
            Path.Combine(m1.Folder, "all.backup"),
            "--recovery-key-file",
            Path.Combine(m1.Folder, "key"),
        ];
        m1.Start();
        await cluster.WaitForStatusAsync(m1, status => status is { Restore: null, Managers.Count: 1 });
        await cluster.RunAsync(remote, Check);
    }

    [Fact]
    public async Task Only_a_current_manager_can_forward_requests_and_no_node_certificate_opens_etcd()
    {
        await using var cluster = new ManagerCluster(lab: null, size: 3, Ct);
        await cluster.StartAsync();
        var (m1, m2, m3) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
        await cluster.RunAsync(m3, "gantry node demote self");
        await cluster.WaitForStatusAsync(m2, status => status.Managers is [{ Node: "m1" }, { Node: "m2" }]);
        await cluster.RunAsync(m1, "gantry cluster transfer-leader m1");
        var (manager, worker) = (
            new NodeCredentialsStore(m2.DataDirectory).Read()!,
            new NodeCredentialsStore(m3.DataDirectory).Read()!
        );
        var peerFile = Path.Combine(m2.DataDirectory, "manager", "peer.pem");
        using var peer = X509Certificate2.CreateFromPemFile(peerFile);
        X509Certificate2Collection trusted = [.. manager.Authorities];
        trusted.ImportFromPemFile(Path.Combine(m2.DataDirectory, "manager", "ca.pem"));

        Assert.Equal(HttpStatusCode.Unauthorized, await GetAsync($"{m2.Address}/v1/nodes", null, isForwarded: false));
        Assert.Equal(
            HttpStatusCode.OK,
            await GetAsync($"{m1.Address}/v1/nodes", manager.Certificate, isForwarded: true)
        );
        foreach (
            var (node, certificate) in ((ManagerNode, X509Certificate2?)[])
                [(m1, null), (m1, worker.Certificate), (m2, null)]
        )
            Assert.Equal(
                HttpStatusCode.ServiceUnavailable,
                await GetAsync($"{node.Address}/v1/nodes", certificate, isForwarded: true)
            );
        var members = $"https://127.0.0.1:{m1.PeerPort}/members";
        Assert.Equal(HttpStatusCode.OK, await GetAsync(members, peer, isForwarded: false));
        await Assert.ThrowsAsync<HttpRequestException>(() => GetAsync(members, worker.Certificate, isForwarded: false));

        async Task<HttpStatusCode> GetAsync(string url, X509Certificate2? certificate, bool isForwarded)
        {
            using var http = new HttpClient(
                new ManagerDialer(TimeProvider.System).CreateHandler(
                    ManagerCertificateValidator.CreateOptions(trusted, certificate, TimeProvider.System)
                )
            );
            if (isForwarded)
                http.DefaultRequestHeaders.Add(ManagerLinkProtocol.ForwardedForHeader, "local");
            using var response = await http.GetAsync(new Uri(url), Ct);
            return response.StatusCode;
        }
    }

    [Fact]
    public async Task A_restore_on_a_follower_dismisses_the_other_managers_which_can_then_be_promoted_again()
    {
        await using var cluster = new ManagerCluster(lab: null, size: 2, Ct);
        await cluster.StartAsync();
        var (m1, m2) = (cluster.Nodes[0], cluster.Nodes[1]);
        await cluster.RunAsync(m1, "gantry backup key > key; gantry cluster backup two; gantry node demote m2");
        await cluster.WaitForStatusAsync(m1, status => status.Managers is [{ DatabaseBytes: null }]);
        await cluster.RunAsync(m1, "gantry cluster backup one; gantry node promote m2");

        // One backup has no key of m1, and the other has the key from before m1 was the only manager.
        foreach (var backup in (string[])["one", "two"])
        {
            await m2.Process.KillAsync(Ct);
            m2.Command = ["server", "--restore", $"{m1.Folder}/{backup}", "--recovery-key-file", $"{m1.Folder}/key"];
            m2.Start();
            await cluster.WaitUntilAsync(() => !File.Exists(Path.Combine(m1.DataDirectory, Marker)), "m1 is a worker");
            await cluster.WaitForStatusAsync(m2, status => status.Restore is null);
            await cluster.RunAsync(m2, "gantry node promote m1");
        }
    }

    [Fact]
    public async Task Two_managers_that_have_changed_their_addresses_keep_the_quorum_without_the_third()
    {
        await using var cluster = new ManagerCluster(lab: null, size: 3, Ct);
        await cluster.StartAsync();
        foreach (var node in cluster.Nodes.Skip(1))
        {
            await node.Process.TerminateAsync(Ct);
            node.Host = "127.0.0.2";
            node.Start();
            await cluster.WaitUntilAsync(
                async () =>
                    (await cluster.RunAsync(cluster.Nodes[0], "gantry events -o json")).Contains(
                        $"{node.Name} has moved",
                        StringComparison.Ordinal
                    ),
                $"the move of {node.Name} is recorded"
            );
        }

        await cluster.Nodes[0].Process.KillAsync(Ct);

        await cluster.WaitForManagersAsync(cluster.Nodes[1], 2);
        await cluster.RunAsync(cluster.Nodes[2], "echo 1 | gantry secret create after -");
    }

    /// <summary>Each time the node dies at a failpoint, starts it with the next.</summary>
    private static async Task RestartAfterEachAsync(
        ManagerCluster cluster,
        ManagerNode node,
        params string[] failpoints
    )
    {
        foreach (var failpoint in failpoints)
        {
            await cluster.WaitUntilAsync(() => node.Process.HasExited, $"{node.Name} dies before '{failpoint}'");
            node.Start(failpoint);
        }
    }
}
