using Gantry.Backup.Archive;
using Gantry.Backup.Storage;
using Gantry.Cli.Output;
using Gantry.Manager.Features.Data.Backups;
using Gantry.Model.Backups;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing.Engine;
using Gantry.Worker.Docker;

namespace Gantry.SimulatedTests.Backups;

/// <summary>When a backup of the cluster fails, and which earlier ones it deletes.</summary>
public sealed class ClusterBackupTests
{
    [Fact]
    public async Task A_backup_that_the_bucket_refuses_fails_but_is_saved_on_the_manager()
    {
        await using var cluster = await TestCluster.StartAsync();
        await using var bucket = await SimulatedBucket.StartAsync(cluster);
        bucket.RefusesRequests = true;

        await BackUpLaterAsync(cluster, ExitCode.Error);

        Assert.Single(ListLocalFiles(cluster));
        Assert.Equal(["backup_failed cluster Failed"], await cluster.ListConditionsAsync());
    }

    [Fact]
    public async Task While_the_bucket_has_a_backup_of_a_clone_each_backup_fails_and_none_expires()
    {
        await using var cluster = await TestCluster.StartAsync();
        await using var bucket = await SimulatedBucket.StartAsync(cluster);
        await cluster.RunAsync("backup configure --keep 1");
        await BackUpLaterAsync(cluster);
        var own = Assert.Single(bucket.Keys);
        var foreign =
            $"{Path.GetDirectoryName(own)}/{BackupSeries.ParseTime(own)?.AddSeconds(10):yyyyMMdd'T'HHmmss'Z'}{ClusterArchive.Extension}";
        bucket.Add(foreign);

        await BackUpLaterAsync(cluster, ExitCode.Error);
        await BackUpLaterAsync(cluster, ExitCode.Error);

        Assert.Equal([own, foreign], bucket.Keys.SkipLast(2));
        bucket.Remove(foreign);
        await BackUpLaterAsync(cluster);
        Assert.NotEqual(own, Assert.Single(bucket.Keys));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Only_a_backup_to_a_bucket_warns_of_an_image_that_its_only_node_cannot_export(bool hasBucket)
    {
        await using var cluster = await TestCluster.StartAsync();
        await using var bucket = hasBucket ? await SimulatedBucket.StartAsync(cluster) : null;
        cluster["one"].Engine.AddLocalImage("mine", new SimulatedImage());
        await cluster.DeployAsync("shop", "services: {web: {image: mine, pull_policy: never}}");
        cluster["one"].Engine.Gate.Fault = call =>
            call.Operation == "save image" ? EngineException.CreateRefused(null, call, "the disk is full") : null;

        await BackUpLaterAsync(cluster);

        Assert.Equal(hasBucket, cluster["one"].State!.GetBackupStatus(BackupPlanId.Cluster).Warning is not null);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("open sesame")]
    public async Task A_new_passphrase_causes_a_backup_that_replaces_only_those_without_it(string? passphrase)
    {
        await using var cluster = await TestCluster.StartAsync();
        var node = cluster["one"];
        await BackUpLaterAsync(cluster);
        var unprotected = Assert.Single(ListLocalFiles(cluster));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));

        await node.StopAsync();
        node.Settings = node.Settings with { SecretsPassphrase = passphrase };
        await node.StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        Assert.Equal(passphrase is null, Assert.Single(ListLocalFiles(cluster)) == unprotected);
        await BackUpLaterAsync(cluster);
        Assert.Equal(2, ListLocalFiles(cluster).Length);
    }

    private static string[] ListLocalFiles(TestCluster cluster) =>
        Directory.GetFiles(
            $"{cluster["one"].Settings.DataDirectory}/backups",
            $"*{ClusterArchive.Extension}",
            SearchOption.AllDirectories
        );

    private static async Task BackUpLaterAsync(TestCluster cluster, int exitCode = ExitCode.Ok)
    {
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));
        await cluster.RunAsync("backup run", exitCode);
    }
}
