using System.Text.Json.Nodes;
using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Store.Etcd;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing;

namespace Gantry.SystemTests.Managers;

/// <summary>Several managers on an etcd that the user runs.</summary>
public sealed class SharedEtcdTests : IDisposable
{
    private readonly EtcdCluster _etcd = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task One_surviving_manager_is_enough_and_the_history_stays_linearizable()
    {
        await using var cluster = CreateCluster(size: 3);
        await cluster.StartAsync();
        var (m1, m2, m3) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
        var status = await cluster.RunAsync(m2, "gantry cluster transfer-leader m1; gantry cluster status");
        Assert.Contains("tolerates the loss of 2", status, StringComparison.Ordinal);
        await cluster.RunAsync(m1, "echo 1 | gantry secret create first -; gantry secret rotate-key");
        await using var clients = new RegisterClients(cluster.Nodes);

        await clients.WaitForWriteAsync(cluster, "at first");
        await Task.WhenAll(m1.Process.KillAsync(Ct), m2.Process.KillAsync(Ct));
        await clients.WaitForWriteAsync(cluster, "on the last manager");
        await clients.StopAsync();

        Assert.Null(LinearizabilityChecker.FindViolation(clients.History));
        await cluster.RunAsync(m3, "gantry health; gantry audit verify; gantry node demote m1 m2");

        // The demoted manager still has access to etcd, and finds no leader there.
        await m3.Process.KillAsync(Ct);
        ForgetOtherManagers(m1);
        m1.Start();
        await WaitForLogAsync(cluster, m1, "This node was demoted");
        m3.Start();
        await WaitUntilWorkerAsync(cluster, m1);
        await cluster.RunAsync(m3, "gantry node promote m1; gantry node demote m3");
        await cluster.RunAsync(m1, "gantry secret inspect first; gantry health");
    }

    [Fact]
    public async Task A_promotion_needs_the_same_etcd_and_survives_a_kill_before_the_switch()
    {
        await using var cluster = CreateCluster(size: 2);
        var (m1, m2) = (cluster.Nodes[0], cluster.Nodes[1]);
        await cluster.FoundAsync("etcd.before-marker:2");

        m2.Options = [];
        m2.Start();
        var status = await cluster.WaitForStatusAsync(m1, s => s.Managers is [_, { Role: ManagerItem.Failed }]);
        Assert.Contains("--etcd-*", status.Managers[1].Problem, StringComparison.Ordinal);

        await RestartAsync(m2, [m1.Options[0], "--etcd-prefix=/other"]);
        var refusal = await m1.Admin.RunAsync(Ct, "node", "promote", "m2");
        refusal.Expect(ExitCode.Error);
        Assert.Contains("/other", $"{refusal}", StringComparison.Ordinal);

        await RestartAsync(m2, m1.Options);
        var promotion = m1.Admin.RunAsync(Ct, "node", "promote", "m2");
        await cluster.WaitUntilAsync(() => m1.Process.HasExited, "m1 dies before the switch");
        m1.Start();
        await promotion;
        await cluster.WaitForManagersAsync(m2, 2);
    }

    [Fact]
    public async Task No_manager_leads_an_erased_store_and_a_restore_dismisses_the_others()
    {
        await using var cluster = CreateCluster(size: 2);
        await cluster.StartAsync();
        var (m1, m2) = (cluster.Nodes[0], cluster.Nodes[1]);
        await cluster.RunAsync(
            m1,
            "echo 1 | gantry secret create first -; gantry backup key > key; gantry cluster backup all"
        );
        string[] restore = ["server", "--restore", $"{m1.Folder}/all", "--recovery-key-file", $"{m1.Folder}/key"];

        await m2.Process.KillAsync(Ct);
        m2.Command = restore;
        m2.Start();
        await WaitUntilWorkerAsync(cluster, m1);
        await cluster.WaitForStatusAsync(m2, status => status.Restore is null);
        await cluster.RunAsync(m2, "gantry node promote m1; gantry secret inspect first");

        _etcd.Kill(0);
        _etcd.Erase(0);
        _etcd.Start(0);
        await WaitForLogAsync(cluster, m2, "could not lead, and stands back for a moment: etcd at");
        Assert.Equal(
            FailoverProtocol.NoLeader,
            (await m2.Api.TryDeployAsync("app", Composes.Sleeper(), Ct)).Problem?.Code
        );
    }

    [Fact]
    public async Task A_restarted_follower_does_not_lead_an_etcd_that_was_set_back()
    {
        await using var cluster = CreateCluster(size: 2);
        await cluster.StartAsync();
        var (m1, m2) = (cluster.Nodes[0], cluster.Nodes[1]);
        await m2.Process.TerminateAsync(Ct);
        _etcd.Kill(0);
        var restore = await _etcd.TakeSnapshotAsync(0, Ct);
        _etcd.Start(0);
        await cluster.WaitUntilAsync(
            async () => (await m1.Admin.RunScriptAsync("echo 1 | gantry secret set later -", Ct)).ExitCode == 0,
            "a change is saved"
        );
        m2.Start();
        await cluster.WaitForManagersAsync(m2, 2);
        await cluster.RunAsync(m2, "until gantry health; do :; done");

        await Task.WhenAll(m1.Process.KillAsync(Ct), m2.Process.KillAsync(Ct));
        _etcd.Kill(0);
        restore();
        _etcd.Start(0);
        m2.Start();

        await WaitForLogAsync(cluster, m2, "has lost changes of this manager");
    }

    public void Dispose() => _etcd.Dispose();

    private static async Task RestartAsync(ManagerNode node, IReadOnlyList<string> options)
    {
        await node.Process.TerminateAsync(Ct);
        node.Options = options;
        node.Start();
    }

    private static Task WaitForLogAsync(ManagerCluster cluster, ManagerNode node, string text) =>
        cluster.WaitUntilAsync(
            () => node.Process.Log.Contains(text, StringComparison.Ordinal),
            $"{node.Name} logs '{text}'"
        );

    // As if the node had died before it stored the addresses of the managers that it had just promoted.
    private static void ForgetOtherManagers(ManagerNode node)
    {
        var file = Directory.GetFiles(node.DataDirectory, "node.json", SearchOption.AllDirectories).Single();
        var identity = JsonNode.Parse(File.ReadAllText(file))!;
        var managers = identity["managers"]!.AsArray();
        managers.RemoveAll(address => $"{address}".TrimEnd('/') != node.Address);
        Assert.Single(managers);
        File.WriteAllText(file, identity.ToJsonString());
    }

    private static Task WaitUntilWorkerAsync(ManagerCluster cluster, ManagerNode node) =>
        cluster.WaitUntilAsync(() => EtcdStoreMarker.Read(node.DataDirectory) is null, $"{node.Name} is a worker");

    private ManagerCluster CreateCluster(int size)
    {
        var cluster = new ManagerCluster(lab: null, size, Ct);
        foreach (var node in cluster.Nodes)
            node.Options = [$"--etcd-endpoints={_etcd.CreateSettings().Endpoints[0]}"];
        return cluster;
    }
}
