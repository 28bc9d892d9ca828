using Gantry.Backup.Archive;
using Gantry.Model.Api;
using Gantry.Nodes;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Backups;

/// <summary><c>server --restore --as-copy</c>.</summary>
public sealed class ClusterCopyTests
{
    [Fact]
    public async Task A_copy_knows_no_old_node_and_runs_and_sends_nothing_until_it_is_told_to()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        await using var alerts = await AlertReceiver.StartAsync(cluster);
        await alerts.AddHeartbeatAsync(cluster);
        await cluster.DeployAsync(
            "shop",
            """
            services:
              web: {image: 'sim:runs'}
              mail: {image: 'sim:runs', x-gantry: {cron: {schedule: '* * * * *'}}}
            """
        );
        var (backup, copy) = (await cluster.BackUpAsync(), cluster.AddMachine());
        cluster.WriteFile("key", (await cluster.RunAsync("backup key")).Out);
        var key = RecoveryKey.ReadFile(cluster.GetClientPath("key"));
        await cluster["one"].StopAsync();
        await Assert.ThrowsAsync<NodeException>(() => cluster["one"].StartAsync(backup, key, asCopy: true));
        var heartbeats = alerts.Heartbeats;

        await copy.StartAsync(backup, key, asCopy: true);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));

        Assert.NotEqual(backup.Manifest.ClusterId, (await cluster.GetAsync<ClusterStatus>("cluster status")).ClusterId);
        Assert.NotEqual(key.Export(), (await cluster.RunAsync("backup key")).Out.Trim());
        Assert.Equal("three", Assert.Single(await cluster.ListAsync<NodeItem>("node ls")).Name);
        Assert.Empty(copy.Engine.ListContainers());

        var start = await cluster.RunAsync("stack start shop");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(70));

        Assert.Contains("may mail real customers", start.Out + start.Error, StringComparison.Ordinal);
        Assert.Equal(["shop_web"], cluster.History.Where(c => c.Node == copy).Select(c => c.Service));
        Assert.Equal(heartbeats, alerts.Heartbeats);
        await cluster.RunAsync("cluster resume-copy --yes");
        await cluster.AdvanceUntilAsync(() => alerts.Heartbeats > heartbeats);
    }

    [Fact]
    public async Task A_copy_refuses_an_engine_that_has_a_volume_of_the_original()
    {
        await using var cluster = await TestCluster.StartAsync();
        var (backup, copy) = (await cluster.BackUpAsync(), cluster.AddMachine());
        cluster.WriteFile("key", (await cluster.RunAsync("backup key")).Out);
        var key = RecoveryKey.ReadFile(cluster.GetClientPath("key"));
        var labels = new Dictionary<string, string> { ["dev.gantry.cluster"] = backup.Manifest.ClusterId };
        await copy.Engine.Volumes.CreateAsync(
            new("shop_data") { Labels = labels },
            TestContext.Current.CancellationToken
        );

        var refusal = await Assert.ThrowsAsync<NodeException>(() => copy.StartAsync(backup, key, asCopy: true));

        Assert.Contains("has volume shop_data", refusal.Message, StringComparison.Ordinal);
    }
}
