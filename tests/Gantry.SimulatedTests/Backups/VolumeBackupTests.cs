using System.Diagnostics;
using Gantry.Backup.Archive;
using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing;
using Gantry.Testing.Engine;

namespace Gantry.SimulatedTests.Backups;

/// <summary>Scheduled backups with the real restic, to the repository on the manager.</summary>
public sealed class VolumeBackupTests
{
    [Fact]
    public async Task One_pause_covers_all_volumes_ends_before_the_upload_and_plain_restic_reads_the_result()
    {
        await using var shop = await Shop.StartAsync("{backup: {schedule: '@yearly', pause: true}}");
        var calls = new List<string>();
        shop.Home.Engine.Gate.Fault = call =>
        {
            if (call.Operation is "pause container" or "resume container")
            {
                shop.Write($"before {call.Operation}");
                calls.Add(
                    $"{call.Operation}, {Directory.GetFiles($"{shop.Repository}/data", "*", SearchOption.AllDirectories).Length} stored"
                );
            }

            return null;
        };
        Assert.All(await shop.Cluster.ListAsync<VolumeItem>("volume ls"), volume => Assert.True(volume.LacksBackup));

        var id = await shop.BackUpAsync();

        Assert.Equal(["pause container, 0 stored", "resume container, 0 stored"], calls);
        var backup = Assert.Single(await shop.ListBackupsAsync());
        Assert.Equal((id, "shop_db", "two", 1), (backup.Id, backup.Service, backup.Node, backup.Revision));
        Assert.Contains("db", backup.Image, StringComparison.Ordinal);
        var restic = await shop.OpenRepositoryAsync();
        foreach (var volume in (string[])["shop_data", "shop_log"])
            Assert.Equal(
                "before pause container",
                (await restic.RunAsync("dump", "latest", "--host", volume, "/_data/order")).Output
            );
        Assert.All(await shop.Cluster.ListAsync<VolumeItem>("volume ls"), volume => Assert.False(volume.LacksBackup));
        Assert.Empty(
            Directory.GetDirectories(shop.Home.Engine.VolumesFolder!, "gantry-snapshot*", SearchOption.AllDirectories)
        );
    }

    [Fact]
    public async Task The_backup_of_one_node_does_not_stand_for_that_of_another()
    {
        await using var shop = await Shop.StartAsync("{backup: {schedule: 'off'}}", keys: "deploy: {mode: global},");
        await shop.Cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        shop.Write("other", shop.Cluster["one"]);

        await shop.BackUpAsync();

        var backups = await shop.ListBackupsAsync();
        Assert.Equal([("one", true), ("two", true)], backups.Select(backup => (backup.Node, backup.IsPerNode)).Order());
    }

    [Fact]
    public async Task A_failed_or_empty_run_displaces_no_good_backup()
    {
        await using var shop = await Shop.StartAsync(
            "{backup: {schedule: '@yearly', keep: 1, dump: dump, volumes: [data]}}"
        );
        await shop.RunAsync("backup configure --volumes off");
        shop.Exec = _ => new(0, "all rows");
        await shop.BackUpAsync();
        var good = await shop.BackUpAsync();

        shop.Exec = _ => new(1, "half of the ro");
        Assert.Contains(
            "exit code 1",
            await shop.RunAsync("backup run shop_db", ExitCode.Error),
            StringComparison.Ordinal
        );
        shop.Exec = _ => new(0, "");
        Assert.Contains(
            "wrote nothing",
            await shop.RunAsync("backup run shop_db", ExitCode.Error),
            StringComparison.Ordinal
        );
        Assert.Equal(["backup_failed shop_db Failed"], await shop.Cluster.ListConditionsAsync());
        Assert.Equal("all rows", await shop.RunAsync("backup cat shop_db"));

        shop.Exec = _ => new(0, "no rows");
        File.Delete(shop.Home.GetVolumePath("shop_data", "order"));
        var empty = await shop.BackUpAsync();

        Assert.Equal([good, empty], (await shop.ListBackupsAsync()).Select(backup => backup.Id));
        Assert.Equal("first", await shop.RunAsync($"backup cat {good} order"));
        Assert.Equal(4, Directory.GetFiles($"{shop.Repository}/snapshots").Length);
    }

    [Fact]
    public async Task A_backup_that_is_cut_off_is_not_listed_and_neither_its_snapshots_nor_its_lock_need_a_person()
    {
        await using var shop = await Shop.StartAsync("{backup: {schedule: '@yearly', dump: dump, volumes: [data]}}");
        await shop.RunAsync("backup configure --volumes off");
        shop.Exec = _ => new(0, "rows");
        var good = await shop.BackUpAsync();
        var restic = await shop.OpenRepositoryAsync();

        // The dump is uploaded by then.
        shop.Home.Engine.Gate.Fault = call =>
            call.Operation == "inspect volume" ? EngineFaultInjector.Broken(call) : null;
        await shop.RunAsync("backup run shop_db", ExitCode.Error);
        shop.Home.Engine.Gate.Fault = _ => null;
        Assert.Equal(3, Directory.GetFiles($"{shop.Repository}/snapshots").Length);
        Assert.Equal([good], (await shop.ListBackupsAsync()).Select(backup => backup.Id));
        await LeaveLockAsync(restic);

        await shop.Cluster.SkipAsync(TimeSpan.FromHours(25));
        await shop.Cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        Assert.Empty(await shop.Cluster.ListConditionsAsync());
        Assert.Empty(Directory.GetFiles($"{shop.Repository}/locks"));
        Assert.Equal(2, (await shop.ListBackupsAsync()).Count);
        Assert.Equal(4, Directory.GetFiles($"{shop.Repository}/snapshots").Length);
    }

    [Fact]
    public async Task After_the_key_has_changed_the_new_one_opens_the_old_backups_and_the_old_one_none()
    {
        await using var shop = await Shop.StartAsync("{backup: {schedule: '@yearly'}}", nodes: 1);
        var run = await shop.Cluster.RunAsync("backup run shop_db");
        Assert.Contains("on the same machine as its data", run.Error, StringComparison.Ordinal);
        var (archive, old) = (await shop.RunAsync("backup run"), await shop.OpenRepositoryAsync());

        shop.Cluster.WriteFile("new.key", await shop.RunAsync("backup key --rotate"));
        Assert.Contains(
            shop.Repository,
            (await shop.Cluster.GetAsync<ClusterStatus>("cluster status")).BackupsWithOldKey
        );
        await shop.Cluster.AdvanceAsync(TimeSpan.FromSeconds(10));

        Assert.Empty((await shop.Cluster.GetAsync<ClusterStatus>("cluster status")).BackupsWithOldKey);
        Assert.Equal(
            "first",
            (await (await shop.OpenRepositoryAsync()).RunAsync("dump", "latest", "/_data/order")).Output
        );
        Assert.Equal(12, (await old.RunAsync("snapshots")).ExitCode);
        var key = RecoveryKey.ReadFile(shop.Cluster.GetClientPath("new.key"));
        await using var file = File.OpenRead(archive);
        var content = (await ClusterArchive.ReadAsync(file, TestContext.Current.CancellationToken)).Decrypt(key);
        Assert.Equal(key.Export(), System.Text.Encoding.UTF8.GetString(content.KeyFiles["recovery.key"]));
    }

    [Fact]
    public async Task The_daily_check_reports_a_recovery_key_that_was_replaced_and_adds_it_again()
    {
        await using var shop = await Shop.StartAsync("{backup: {schedule: '@yearly', volumes: [data]}}", nodes: 1);
        await shop.BackUpAsync();
        var restic = await shop.OpenRepositoryAsync();
        shop.Cluster.WriteFile("other.key", "other");
        await restic.RunAsync("key", "passwd", "--new-password-file", shop.Cluster.GetClientPath("other.key"));

        await shop.Cluster.SkipAsync(TimeSpan.FromHours(25));
        await shop.Cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        Assert.Equal(["backup_failed shop StoreProblem"], await shop.Cluster.ListConditionsAsync());
        Assert.Equal(0, (await restic.RunAsync("snapshots")).ExitCode);
    }

    [Fact]
    public async Task A_writer_is_paused_although_the_engine_does_not_list_it_as_running()
    {
        await using var shop = await Shop.StartAsync("{backup: {schedule: 'off'}}", nodes: 1);
        var wasPaused = false;
        shop.Home.Engine.MakeListStale();
        shop.Home.Engine.Gate.Fault = call =>
        {
            wasPaused |= call.Operation == "pause container";
            return null;
        };

        await shop.BackUpAsync();

        Assert.True(wasPaused);
    }

    [Fact]
    public async Task One_setting_backs_up_each_volume_without_a_policy_once()
    {
        await using var shop = await Shop.StartAsync("{}", nodes: 1);
        await shop.Cluster.DeployAsync(
            "blog",
            """
            services:
              a: {image: 'sim:runs', volumes: ['media:/m']}
              b: {image: 'sim:runs', volumes: ['media:/m']}
              cache: {image: 'sim:runs', volumes: ['cache:/c'], x-gantry: {backup: {schedule: 'off'}}}
            volumes: {media: {}, cache: {}}
            """
        );

        await shop.RunAsync("backup configure --volumes @daily");
        await shop.Cluster.SkipAsync(TimeSpan.FromHours(24));
        await shop.Cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        var saved = (await shop.ListBackupsAsync())
            .SelectMany(backup => backup.Snapshots)
            .Select(snapshot => snapshot.Volume);
        Assert.Equal(["blog_media", "shop_data", "shop_log"], saved.Order());
        var volumes = await shop.Cluster.ListAsync<VolumeItem>("volume ls");
        Assert.Equal(["blog_cache"], volumes.Where(volume => volume.LacksBackup).Select(volume => volume.Name));
    }

    [Fact]
    public async Task Snapshots_that_Gantry_has_not_made_are_neither_listed_nor_deleted()
    {
        await using var shop = await Shop.StartAsync(
            "{backup: {schedule: '@yearly', keep: 1, volumes: [data]}}",
            nodes: 1
        );
        await shop.RunAsync("backup configure --volumes off");
        var (first, restic) = (await shop.BackUpAsync(), await shop.OpenRepositoryAsync());
        foreach (var id in (string[])[first, "copied"])
            await restic.RunAsync(
                "backup",
                "--host=other_data",
                $"--tag=backup={id},service=shop_db",
                shop.Home.GetVolumePath("shop_log", "")
            );
        Assert.Equal("shop_data", Assert.Single(Assert.Single(await shop.ListBackupsAsync()).Snapshots).Volume);

        await shop.BackUpAsync();

        Assert.Equal(3, Directory.GetFiles($"{shop.Repository}/snapshots").Length);
    }

    [Fact]
    public async Task A_repository_that_has_vanished_is_a_condition_and_is_made_again()
    {
        await using var shop = await Shop.StartAsync("{backup: {schedule: '@yearly'}}", nodes: 1);
        await shop.BackUpAsync();

        Directory.Delete(shop.Repository, recursive: true);

        Assert.Empty(await shop.ListBackupsAsync());
        Assert.Equal(["backup_failed shop_db Failed"], await shop.Cluster.ListConditionsAsync());
        await shop.BackUpAsync();
        Assert.Equal("first", await shop.RunAsync("backup cat shop_data order"));
    }

    [Fact]
    public async Task A_command_warns_if_the_pause_lasts_until_the_backup_is_stored()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync(
            "shop",
            "services: {db: {image: 'sim:runs', volumes: ['data:/d']}}\nvolumes: {data: {driver_opts: {type: tmpfs, device: tmpfs}}}"
        );

        var backup = await cluster.RunAsync("volume backup shop_data --pause --max-pause 20s");

        Assert.Contains(
            "stay paused until the backup is stored, for at most 20 s",
            backup.Error,
            StringComparison.Ordinal
        );
        Assert.Contains("volume.long_pause", (await cluster.RunAsync("events")).Out, StringComparison.Ordinal);
    }

    private static async Task LeaveLockAsync(Restic restic)
    {
        var start = await restic.CreateStartAsync("backup", "--stdin");
        start.RedirectStandardInput = start.RedirectStandardOutput = true;
        using var process = Process.Start(start)!;

        // restic reads its input only when it has the lock, and a pipe holds less than this.
        await process.StandardInput.BaseStream.WriteAsync(new byte[1 << 20], TestContext.Current.CancellationToken);
        process.Kill();
        await process.WaitForExitAsync(TestContext.Current.CancellationToken);
        Assert.Single(Directory.GetFiles($"{restic.Repository}/locks"));
    }
}
