using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing;

namespace Gantry.SimulatedTests.Backups;

/// <summary>The backup of a stack whose database and uploads are on two nodes.</summary>
public sealed class StackBackupTests
{
    [Fact]
    public async Task The_default_policy_saves_what_all_volumes_had_while_all_were_paused()
    {
        await using var cluster = await StartAsync();
        DelayPause(cluster["two"], seconds: 1);
        var calls = new List<string>();
        foreach (var (node, volume) in cluster.Nodes.Zip(["shop_rows", "shop_files"]))
            node.Engine.Gate.Fault = call =>
            {
                if (call.Operation is not ("pause container" or "resume container"))
                    return null;
                File.WriteAllText(node.GetVolumePath(volume, "order"), $"before {call.Operation}");
                lock (calls)
                    calls.Add(call.Operation);
                return null;
            };

        await cluster.RunAsync("backup configure --volumes @hourly --schedule off");
        await cluster.SkipAsync(TimeSpan.FromHours(1));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        Assert.Equal(["pause container", "pause container", "resume container", "resume container"], calls);
        Assert.Equal("before pause container", (await cluster.RunAsync("backup cat shop_files order")).Out);
        Assert.Equal([true, true], await ListMomentsAsync(cluster));
        Assert.DoesNotContain("separately", await RestoreAsync(cluster), StringComparison.Ordinal);
    }

    [Fact]
    public async Task If_the_pause_would_pass_two_seconds_the_volumes_are_saved_separately_and_marked_so()
    {
        await using var cluster = await StartAsync();
        DelayPause(cluster["two"], seconds: 5);

        var run = await cluster.RunAsync("backup run shop");

        Assert.Contains("more than 2 s", run.Error, StringComparison.Ordinal);
        Assert.Equal([false, false], await ListMomentsAsync(cluster));
        Assert.Contains("separately", await RestoreAsync(cluster), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_long_backup_says_that_it_goes_on_without_a_terminal()
    {
        await using var cluster = await StartAsync();
        DelayPause(cluster["two"], seconds: 20);

        var run = await cluster.RunAsync("backup run shop");

        Assert.Contains("is still running", run.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("running", run.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_that_loses_power_during_the_snapshot_does_not_hold_up_the_stack()
    {
        await using var cluster = await StartAsync();
        var isPausing = false;
        cluster["two"].Engine.Gate.Duration = call =>
            TimeSpan.FromSeconds((isPausing |= call.Operation == "pause container") ? 1 : 0);
        await cluster.RunAsync("backup configure --volumes @hourly --schedule off");
        await cluster.SkipAsync(TimeSpan.FromHours(1));
        await cluster.AdvanceUntilAsync(() => isPausing);

        cluster["two"].PowerOff();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(60));

        Assert.Equal([false], await ListMomentsAsync(cluster));
    }

    private static void DelayPause(TestNode node, int seconds) =>
        node.Engine.Gate.Duration = call => TimeSpan.FromSeconds(call.Operation == "pause container" ? seconds : 0);

    private static async Task<TestCluster> StartAsync()
    {
        await Restic.SkipIfMissingAsync();
        var cluster = await TestCluster.StartAsync(nodes: 2);
        await cluster.DeployAsync(
            "shop",
            """
            services:
              db: {image: 'sim:runs', volumes: ['rows:/d'], deploy: {placement: {constraints: [node.name == one]}}}
              web: {image: 'sim:runs', volumes: ['files:/d'], deploy: {placement: {constraints: [node.name == two]}}}
            volumes: {rows: {}, files: {}}
            """
        );
        return cluster;
    }

    private static async Task<IEnumerable<bool>> ListMomentsAsync(TestCluster cluster) =>
        (await cluster.ListAsync<BackupFileItem>("backup ls"))
            .Select(item => item.Backup)
            .OfType<VolumeBackup>()
            .Select(backup => backup.IsOfStackMoment);

    private static async Task<string> RestoreAsync(TestCluster cluster)
    {
        var restore = await cluster.RunAsync("backup restore shop --as staging --dry-run");
        return restore.Out + restore.Error;
    }
}
