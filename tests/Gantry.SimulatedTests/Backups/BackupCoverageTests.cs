using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing;

namespace Gantry.SimulatedTests.Backups;

/// <summary>Which mounts the backups have, and what is said about the others.</summary>
public sealed class BackupCoverageTests
{
    [Fact]
    public async Task A_dump_saves_no_files_and_the_default_policy_saves_them_once_after_a_stop()
    {
        await using var shop = await Shop.StartAsync("{backup: {schedule: '@yearly', dump: dump}}", nodes: 1);
        await shop.RunAsync("backup configure --volumes off");
        shop.Exec = _ => new(0, "rows");
        await shop.BackUpAsync();
        Assert.All(await shop.Cluster.ListAsync<VolumeItem>("volume ls"), volume => Assert.Null(volume.BackedUpAt));
        Assert.Contains("dump only", await shop.RunAsync("volume ls"), StringComparison.Ordinal);

        await shop.RunAsync("stack stop shop");
        await shop.RunAsync("backup configure --volumes @hourly --schedule off");
        for (var hour = 0; hour < 2; hour++)
        {
            await shop.Cluster.SkipAsync(TimeSpan.FromHours(1));
            await shop.Cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        }

        Assert.Equal(["shop_db", "shop_db:files"], (await shop.ListBackupsAsync()).Select(backup => backup.Service));
        Assert.Equal("first", await shop.RunAsync("backup cat shop_log order"));
        Assert.Empty(await shop.Cluster.ListConditionsAsync());

        await shop.RunAsync("backup restore shop_log --yes");
        await shop.Cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
        var saved = (await shop.Cluster.ListAsync<VolumeItem>("volume ls")).Where(volume =>
            volume.BackedUpAt is not null
        );
        Assert.Equal(Shop.Volumes, saved.Select(volume => volume.Name));
    }

    [Theory]
    [InlineData("{}", "{backup: {schedule: 'off'}}", "s_app")]
    [InlineData("{}", "{backup: {volumes: [cache]}}", "s_app s_proxy")]
    [InlineData("{backup: {dump: dump}}", "{backup: {schedule: 'off'}}", "s_app s_app:files")]
    [InlineData("{backup: {schedule: 'off'}}", "{backup: {volumes: [cache]}}", "s_proxy")]
    public async Task Only_its_writers_take_a_volume_out_of_the_default_policy(string app, string proxy, string planned)
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.RunAsync("backup configure --volumes @yearly --schedule off");

        await cluster.DeployAsync(
            "s",
            $$"""
            services:
              app: {image: 'sim:runs', volumes: ['media:/m'], x-gantry: {{app}} }
              proxy: {image: 'sim:runs', volumes: ['media:/m:ro', 'cache:/c'], x-gantry: {{proxy}} }
            volumes: {media: {}, cache: {} }
            """
        );

        var backups = (await cluster.GetAsync<ClusterStatus>("cluster status")).Backups;
        Assert.Equal(planned.Split(' '), backups.Where(b => b.NextAt is not null).Select(b => b.Name));
    }

    [Fact]
    public async Task The_volumes_of_a_database_stay_in_one_backup_although_others_mount_one_of_them()
    {
        await Restic.SkipIfMissingAsync();
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync(
            "s",
            """
            services:
              admin: {image: 'sim:runs', volumes: ['data:/d:ro']}
              archiver: {image: 'sim:runs', volumes: ['wal:/w']}
              db: {image: 'sim:runs', volumes: ['data:/d', 'wal:/w']}
            volumes: {data: {}, wal: {}}
            """
        );

        await cluster.RunAsync("backup run s_archiver");

        var backup = Assert.Single(await cluster.ListAsync<BackupFileItem>("backup ls"), item =>
            item.Backup is not null
        );
        Assert.Equal(["s_data", "s_wal"], backup.Backup!.Snapshots.Select(snapshot => snapshot.Volume));
    }

    [Theory]
    [InlineData("'/srv/x:/data', /config", "backup: {}", ExitCode.Ok, "Host folders are not saved")]
    [InlineData("/db, /uploads", "backup: {dump: dump}", ExitCode.Ok, "do not have the files of")]
    [InlineData("'/srv/x:/data'", "standby: {}", ExitCode.Error, "no local volume to copy")]
    public async Task A_deploy_names_what_a_policy_leaves_out(string mounts, string policy, int exitCode, string text)
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.RunAsync("backup configure --volumes off");

        var deploy = await cluster.DeployAsync(
            "s",
            $$"""services: {db: {image: 'sim:runs', volumes: [{{mounts}}], x-gantry: { {{policy}} } } }""",
            exitCode: exitCode
        );

        Assert.Contains(text, deploy.Out + deploy.Error, StringComparison.Ordinal);
    }
}
