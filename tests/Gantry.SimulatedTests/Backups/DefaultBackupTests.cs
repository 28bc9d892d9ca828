using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing;
using Gantry.Testing.Engine;
using Gantry.Worker.Volumes;

namespace Gantry.SimulatedTests.Backups;

/// <summary>What is saved if nobody has asked for anything.</summary>
public sealed class DefaultBackupTests
{
    private const string InFolder =
        "services: {db: {image: 'redis:7', volumes: ['/srv/db:/data', '/srv/export:/export']}}";

    [Fact]
    public async Task After_a_day_a_deleted_file_comes_back()
    {
        await using var shop = await Shop.StartAsync("{}");
        Assert.Contains("Last backup: none, next at", await shop.RunAsync("status shop"), StringComparison.Ordinal);

        await PassNightAsync(shop.Cluster);
        File.Delete(shop.Home.GetVolumePath("shop_data", "order"));
        await shop.RunAsync("backup restore shop_data --yes");

        Assert.Equal(["first", "first"], Shop.Read(shop.Home));
    }

    [Fact]
    public async Task A_new_stack_is_saved_after_an_hour()
    {
        await using var shop = await Shop.StartAsync("{}", nodes: 1);

        await shop.Cluster.SkipAsync(TimeSpan.FromMinutes(61));

        await shop.Cluster.AdvanceUntilAsync(() => shop.Home.State!.GetAll<VolumeBackup>().Any());
    }

    [Theory]
    [InlineData("{backup: {schedule: 'off'}}", "--keep 48")]
    [InlineData("{}", "--volumes off")]
    public async Task Off_saves_nothing_and_the_status_says_so(string extension, string options)
    {
        await using var shop = await Shop.StartAsync(extension, nodes: 1);
        await shop.RunAsync($"backup configure {options}");

        await PassNightAsync(shop.Cluster);

        Assert.Empty(await shop.ListBackupsAsync());
        Assert.Empty(await shop.Cluster.ListConditionsAsync());
        Assert.Contains(
            "Not backed up: shop_data, shop_log.",
            await shop.RunAsync("status shop"),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task An_older_cluster_keeps_its_behaviour_and_gets_a_condition_that_one_command_ends()
    {
        await using var shop = await Shop.StartAsync("{}", nodes: 1);
        await shop.Home.DamageStoreAsync(tx => tx.Put(new BackupSettings()));

        await PassNightAsync(shop.Cluster);

        Assert.Empty(await shop.ListBackupsAsync());
        Assert.Equal(["backups_off cluster NotDeclared"], await shop.Cluster.ListConditionsAsync());
        await shop.RunAsync("backup configure --volumes off");
        Assert.Empty(await shop.Cluster.ListConditionsAsync());
    }

    [Fact]
    public async Task Network_storage_and_other_host_folders_are_left_out_and_named()
    {
        await using var cluster = await StartAsync(
            """
            services:
              web: {image: 'sim:runs', volumes: ['own:/own', 'nfs:/nfs', 'bound:/bound', '/srv/media:/media', '/run/docker.sock:/s']}
            volumes:
              own: {}
              nfs: {driver_opts: {type: nfs, o: 'addr=192.0.2.9', device: ':/export'}}
              bound: {driver_opts: {type: none, o: bind, device: /srv/bound}}
            """
        );

        await PassNightAsync(cluster);

        Assert.Equal(["shop_own"], await ListSavedAsync(cluster));
        Assert.Contains(
            "Not backed up: /srv/media, shop_bound, shop_nfs.",
            (await cluster.RunAsync("status shop")).Out,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_restore_that_was_killed_while_it_filled_a_host_folder_moves_the_rest()
    {
        await using var cluster = await StartAsync(InFolder);
        await PassNightAsync(cluster);
        await cluster.RunAsync("stack stop shop");
        var snapshot = cluster["one"]
            .State!.GetAll<VolumeBackup>()
            .Where(backup => backup.Stack == "shop")
            .MaxBy(backup => backup.CreatedAt)!
            .Snapshots[0]
            .Id;
        var folder = cluster["one"].GetPath("/srv/db");
        var rest = Directory.CreateDirectory(Path.Combine(folder, VolumeFolder.StagingName, snapshot));
        await File.WriteAllTextAsync(Path.Combine(rest.FullName, "second"), "2", TestContext.Current.CancellationToken);

        await cluster.RunAsync("backup restore shop --yes");

        Assert.Equal(["dump.rdb", "second"], Directory.GetFileSystemEntries(folder).Select(Path.GetFileName).Order());
    }

    [Fact]
    public async Task The_host_folder_of_a_database_is_saved_during_a_pause_and_restored_beside_the_old_one()
    {
        await using var cluster = await StartAsync(InFolder);
        var (node, file) = (cluster["one"], cluster["one"].GetPath("/srv/db/dump.rdb"));
        node.Engine.Gate.Fault = call =>
        {
            if (call.Operation == "pause container")
                File.WriteAllText(file, "paused");
            return null;
        };

        await PassNightAsync(cluster);
        await File.WriteAllTextAsync(file, "later", TestContext.Current.CancellationToken);

        Assert.Equal(["/srv/db"], await ListSavedAsync(cluster));
        Assert.Contains(
            "Not backed up: /srv/export.",
            (await cluster.RunAsync("status shop")).Out,
            StringComparison.Ordinal
        );
        var refusal = await cluster.RunAsync("backup restore shop --yes", ExitCode.Error);
        Assert.Contains("gantry stack stop shop", refusal.Error, StringComparison.Ordinal);
        await cluster.RunAsync("stack stop shop");
        await cluster.RunAsync("backup restore shop --yes");
        Assert.Equal(
            ["paused", "later"],
            Directory
                .GetDirectories(node.GetPath("/srv"), "db*")
                .Order(StringComparer.Ordinal)
                .Select(folder => File.ReadAllText($"{folder}/dump.rdb"))
        );
        await cluster.RunAsync("backup restore shop --as other");
        Assert.True(File.Exists(node.GetVolumePath("other_srv-db", "dump.rdb")));
    }

    [Theory]
    [InlineData(InFolder, "/srv/db")]
    [InlineData("services: {db: {image: 'redis:7', volumes: ['data:/data']}}\nvolumes: {data: {}}", "shop_data")]
    public async Task A_database_is_saved_before_it_gets_another_image(string compose, string saved)
    {
        await using var cluster = await StartAsync(compose);

        await cluster.DeployAsync("shop", compose.Replace("redis:7", "redis:8", StringComparison.Ordinal));

        Assert.Equal([saved], await ListSavedAsync(cluster));
    }

    [Fact]
    public async Task A_backup_of_volumes_comes_with_the_current_state_or_says_that_it_does_not()
    {
        await using var shop = await Shop.StartAsync("{}", nodes: 1);
        await shop.BackUpAsync();
        await shop.BackUpAsync();
        Assert.Single(await shop.Cluster.ListAsync<BackupFileItem>("backup ls --filter name=cluster"));

        await shop.RunAsync("backup configure --schedule off");
        await shop.DeployAsync("{}", "environment: {PASSWORD: new},");
        var backup = await shop.Cluster.RunAsync("backup run shop_db");

        Assert.Contains("No backup has the current secrets", backup.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_status_names_each_risk_until_it_is_mended_or_accepted()
    {
        await using var shop = await Shop.StartAsync("{}", nodes: 1);
        Assert.Matches("Backups are only on this server.*\nAlerts reach nobody", await shop.RunAsync("status shop"));

        await using var alerts = await AlertReceiver.StartAsync(shop.Cluster);
        await shop.RunAsync("cluster update --accept local-backups");

        Assert.Empty((await shop.Cluster.GetAsync<StatusReport>("status --all")).Risks);
        Assert.Contains(
            "no-alerts",
            await shop.RunAsync("cluster update --accept alerts", ExitCode.Error),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_failed_backup_stops_no_deploy_which_then_names_it()
    {
        await using var shop = await Shop.StartAsync("{}", nodes: 1);
        await File.WriteAllTextAsync(
            $"{shop.Home.Settings.DataDirectory}/backups",
            "",
            TestContext.Current.CancellationToken
        );
        await PassNightAsync(shop.Cluster);

        var deploy = await shop.Cluster.DeployAsync("shop", Shop.Compose("{}", "hostname: other,"));

        Assert.Contains("shop_db: The last backup failed", deploy.Error, StringComparison.Ordinal);
    }

    /// <summary>Lets a day pass, and waits for the backups that were due.</summary>
    internal static async Task PassNightAsync(TestCluster cluster)
    {
        await cluster.SkipAsync(TimeSpan.FromDays(1));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        await cluster.AdvanceUntilAsync(() =>
            !cluster["one"].State!.GetAll<BackupStatus>().Any(status => status.IsRunning)
        );
    }

    private static async Task<IEnumerable<string>> ListSavedAsync(TestCluster cluster) =>
        (await cluster.ListAsync<BackupFileItem>("backup ls"))
            .SelectMany(file => file.Backup?.Snapshots ?? [])
            .Select(snapshot => snapshot.Volume);

    private static async Task<TestCluster> StartAsync(string compose)
    {
        await Restic.SkipIfMissingAsync();
        var cluster = await TestCluster.StartAsync();
        cluster.AddImage("redis:7", _ => new SimulatedImage { Content = "7" });
        cluster.AddImage("redis:8", _ => new SimulatedImage { Content = "8" });
        Directory.CreateDirectory(cluster["one"].GetPath("/srv/db"));
        await cluster.DeployAsync("shop", compose);
        await File.WriteAllTextAsync(
            cluster["one"].GetPath("/srv/db/dump.rdb"),
            "first",
            TestContext.Current.CancellationToken
        );
        return cluster;
    }
}
