using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.SimulatedTests.Backups;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing.Engine;
using Gantry.Worker.Docker;

namespace Gantry.SimulatedTests.Data;

/// <summary>Changes that put data at risk are refused until they are accepted by name.</summary>
public sealed class DangerTests
{
    private const string Data = "volumes: ['data:/var/lib/postgresql/data']";
    private const string Postgres = $"image: postgres, {Data}";
    private const string OnHost = "image: postgres, volumes: ['/srv/db:/var/lib/postgresql/data']";
    private const string Nfs = "driver_opts: {type: nfs, o: addr=192.0.2.1, device: ':/x'}";

    [Fact]
    public async Task Only_a_second_writer_on_the_files_of_a_database_is_a_danger()
    {
        (string Services, string Volume, bool IsDanger)[] rows =
        [
            ($"a: {{{Postgres}, scale: 2}}", "", true),
            ($"a: {{{Postgres}, scale: 2}}", "name: 'db-{{.Task.Slot}}'", false),
            ($"a: {{{Postgres}, deploy: {{mode: global}}}}", "", false),
            ($"a: {{{Postgres}, deploy: {{mode: global}}}}", Nfs, true),
            ($"a: {{{Postgres}, x-gantry: {{autoscale: {{max: 2, cpu: 1}}}}}}", Nfs, true),
            ($"a: {{{Postgres}}}, b: {{image: postgis, command: -N 9, {Data}}}", "", true),
            ($"a: {{{Postgres}}}, b: {{{Postgres}, command: pg_basebackup}}", "", false),
            ($"a: {{{Postgres}}}, b: {{image: backup, {Data}}}", "", false),
            ("a: {image: own, scale: 2, volumes: ['/srv/db:/var/lib/mysql']}", "", true),
            ("a: {image: own, scale: 2, volumes: ['data:/var/lib/mysql:ro']}", "", false),
            ("a: {image: own, scale: 2, volumes: ['data:/d'], environment: {PGDATA: /d/pg}}", "", true),
            (
                $"a: {{{Postgres}}}, b: {{{Postgres}, command: sh -c 'id; exec docker-entrypoint.sh postgres'}}",
                "",
                true
            ),
            ($"a: {{{Postgres}}}, b: {{{Postgres}, command: sh -c 'pg_dump -U postgres'}}", "", false),
            ($"a: {{{Postgres}}}, b: {{{OnHost}}}", "driver_opts: {type: none, o: bind, device: /srv/db}", true),
            ($"a: {{{OnHost}}}, b: {{{OnHost}, deploy: {{placement: {{constraints: [node.name==one]}}}}}}", "", true),
            ($"a: {{{OnHost}}}, b: {{{OnHost}, deploy: {{placement: {{constraints: [node.name==two]}}}}}}", "", false),
            ("a: {image: postgres, scale: 2, volumes: ['data:/var/lib/postgresql/archive']}", "", false),
            ("a: {image: redis, scale: 2, volumes: ['data:/data']}", "", true),
            ("a: {image: web, scale: 2, volumes: ['data:/data']}", "", false),
        ];
        await using var cluster = await TestCluster.StartAsync();

        foreach (var row in rows)
        {
            cluster.WriteFile("compose.yaml", Compose(row.Services, row.Volume));
            var plan = await cluster.GetAsync<StackChangeResponse>("plan shop --resolve-image never");
            Assert.Equal(row, row with { IsDanger = plan.Dangers is not null });
        }
    }

    [Fact]
    public async Task A_database_that_only_its_files_show_gets_no_second_writer_in_any_way_until_that_is_accepted()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Replicas(1));
        await cluster.DeployAsync("shop", Replicas(2));
        await cluster.DeployAsync("shop", Replicas(1));
        Directory.CreateDirectory(cluster["one"].GetVolumePath("shop_data", "pg"));
        cluster.RunningContainers().Single().WriteFile("/d/pg/PG_VERSION", "15");
        foreach (var index in Enumerable.Range(0, 100))
            cluster.RunningContainers().Single().WriteFile($"/d/{index}.log", "");

        var refusal = await cluster.RunAsync("service scale shop_db=2", ExitCode.Error);
        await cluster.RunAsync("service update --replicas 2 shop_db", ExitCode.Error);
        await cluster.RunAsync("stack rollback shop", ExitCode.Error);
        await cluster.DeployAsync("shop", Replicas(2), "--allow-empty-volumes", ExitCode.Error);
        await cluster.RunAsync("deploy shop", ExitCode.Error);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
        Assert.Single(cluster.RunningContainers());

        await cluster.RunAsync($"service scale shop_db=2 {ReadOptions(refusal.Error)}");
        await cluster.DeployAsync("shop", Replicas(2));
        Assert.Equal(2, cluster.RunningContainers().Count);
        Assert.Contains(
            "accepted second-writer:shop_data@",
            (await cluster.RunAsync("events")).Out,
            StringComparison.Ordinal
        );

        static string Replicas(int count) =>
            Compose($"db: {{image: 'sim:runs', scale: {count}, volumes: ['data:/d']}}");
    }

    [Fact]
    public async Task A_project_is_not_started_a_second_time_on_its_external_volume()
    {
        await using var cluster = await TestCluster.StartAsync();
        cluster.AddImage("postgres", _ => new SimulatedImage());
        await cluster.RunAsync("volume create data");
        var compose =
            $"name: shop\n{Compose($"db: {{{Postgres}}}, setup: {{image: x, profiles: [setup]}}", "external: true")}";
        await cluster.DeployAsync("shop", compose);

        await cluster.RunAsync("deploy db -f compose.yaml --yes", ExitCode.Usage);
        await cluster.RunAsync("deploy setup --yes", ExitCode.Usage);
        await cluster.RunAsync("deploy -p db --yes", ExitCode.Error);
        await cluster.RunAsync("stack stop shop");
        await cluster.RunAsync("deploy -p db --yes");
        await cluster.RunAsync("deploy db --yes");
        await cluster.RunAsync("stack start shop", ExitCode.Error);

        Assert.Single(cluster.RunningContainers());
    }

    [Fact]
    public async Task An_empty_start_beside_a_backup_is_accepted_only_for_the_named_volumes_and_their_data()
    {
        await using var shop = await Shop.StartAsync("{backup: {schedule: 'off'}}", nodes: 1);
        await shop.BackUpAsync();
        await shop.RunAsync("stack rm shop --volumes --yes");

        var options = ReadOptions(await shop.RunAsync("deploy shop --yes", ExitCode.Error));
        await shop.RunAsync($"deploy shop --yes --accept {options.Split(' ')[1]}", ExitCode.Error);
        await shop.RunAsync($"deploy shop --yes {options}");
        shop.Write("second");
        await shop.BackUpAsync();
        await shop.RunAsync("stack rm shop --volumes --yes");
        var refusal = await shop.RunAsync($"deploy shop --yes {options}", ExitCode.Error);

        await shop.RunAsync($"{refusal.Split('\'')[1]["gantry ".Length..]} --yes");
        await shop.RunAsync("deploy shop --yes");
        Assert.Equal(["second", "second"], Shop.Read(shop.Home));
    }

    [Theory]
    [InlineData("shop_data.standby")]
    [InlineData("shop_data.stale-20270102-030405-006")]
    [InlineData("shop_db.1.var-lib-mysql-1a2b3c.standby")]
    public async Task A_new_cluster_offers_the_copy_that_it_finds_on_a_node(string copy)
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster["one"].Engine.Volumes.CreateAsync(new(copy), TestContext.Current.CancellationToken);
        await cluster["one"].StopAsync();
        await cluster["one"].StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));

        var refusal = await cluster.DeployAsync(
            "shop",
            Compose("db: {image: 'sim:runs', volumes: ['data:/d']}"),
            exitCode: ExitCode.Error
        );

        var volume = copy[..copy.LastIndexOf('.')];
        var advice = $"volume use {volume} --copy {copy} --node one";
        Assert.Contains(advice, refusal.Error, StringComparison.Ordinal);
        await File.WriteAllTextAsync(
            cluster["one"].GetVolumePath(copy, "row"),
            "kept",
            TestContext.Current.CancellationToken
        );
        await cluster.RunAsync($"{advice} --yes");
        await cluster.RunAsync("deploy shop --yes");
        Assert.Equal(
            "kept",
            await File.ReadAllTextAsync(
                cluster["one"].GetVolumePath(volume, "row"),
                TestContext.Current.CancellationToken
            )
        );
    }

    [Theory]
    [InlineData($"{Data}, environment: {{PGDATA: /var/lib/postgresql/data/pg}}", "pg")]
    [InlineData(
        "volumes: [{type: volume, source: data, target: /var/lib/postgresql/data, volume: {subpath: pg}}]",
        "pg"
    )]
    [InlineData("volumes: ['data:/var/lib/postgresql']", "18/docker")]
    public async Task Another_data_folder_is_refused_until_the_files_are_there(string keys, string folder)
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster["one"].StopAsync();
        cluster["one"].Engine.Version = EngineApiVersion.Newest;
        await cluster["one"].StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(2));
        await cluster.DeployAsync("shop", Compose($"db: {{image: 'sim:runs', {Data}}}"));
        var root = cluster["one"].GetVolumePath("shop_data", "");
        await File.WriteAllTextAsync($"{root}/PG_VERSION", "15", TestContext.Current.CancellationToken);
        var moved = Compose($"db: {{image: 'sim:runs', {keys}}}");

        var refusal = await cluster.DeployAsync("shop", moved, exitCode: ExitCode.Error);
        Assert.Contains("empty-start", refusal.Error, StringComparison.Ordinal);

        File.Move($"{root}/PG_VERSION", $"{Directory.CreateDirectory($"{root}/{folder}")}/PG_VERSION");
        await cluster.DeployAsync("shop", moved);
    }

    [Fact]
    public async Task A_stack_is_not_removed_with_a_volume_that_another_stack_uses()
    {
        await using var shop = await Shop.StartAsync("{}", nodes: 1);
        await shop.Cluster.DeployAsync(
            "report",
            "services: {job: {image: 'sim:runs', volumes: ['shop_log:/log']}}\nvolumes: {shop_log: {external: true}}"
        );

        Assert.Contains(
            "report_job",
            await shop.RunAsync("stack rm shop --volumes --yes", ExitCode.Error),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Nothing_is_restored_into_a_volume_whose_removal_waits_for_a_node()
    {
        await using var shop = await Shop.StartAsync("{}");
        await shop.RunAsync("volume backup shop_data data.tar --pause");
        shop.Home.PowerOff();
        await shop.Cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
        await shop.RunAsync("stack rm shop --volumes --yes --detach");
        await shop.Cluster.AdvanceAsync(TimeSpan.FromMinutes(1));

        var refusal = await shop.RunAsync("volume restore shop_data data.tar --node one --use --yes", ExitCode.Error);

        Assert.Contains("is being removed", refusal, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_advice_for_an_empty_start_leaves_the_remaining_volumes_alone()
    {
        await using var shop = await Shop.StartAsync("{backup: {schedule: 'off'}}", nodes: 1);
        await shop.BackUpAsync();
        shop.Write("second");
        await shop.RunAsync("stack rm shop --yes");
        await shop.RunAsync("volume rm shop_log --yes");

        var refusal = await shop.RunAsync("deploy shop --yes", ExitCode.Error);
        await shop.RunAsync($"{refusal.Split('\'')[1]["gantry ".Length..]} --yes");

        Assert.Equal(["second", "first"], Shop.Read(shop.Home));
    }

    [Fact]
    public async Task A_job_does_not_get_an_empty_volume_in_place_of_its_own_unasked()
    {
        const string Job =
            "renew: {image: 'sim:exit-0-after-1s', volumes: ['data:/d'], deploy: {mode: replicated-job}}";
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Compose(Job));
        await File.WriteAllTextAsync(
            cluster["one"].GetVolumePath("shop_data", "account"),
            "key",
            TestContext.Current.CancellationToken
        );
        cluster.WriteFile("compose.yaml", Compose(Job, "name: other"));

        var refused = await cluster.RunAsync("deploy shop --yes", ExitCode.Error);

        await cluster.RunAsync($"deploy shop --yes {ReadOptions(refused.Error)}");
    }

    [Fact]
    public async Task A_renamed_service_waits_for_the_old_one_to_leave_its_host_folder()
    {
        const string Database = "{image: 'sim:stops-after-5s', volumes: ['/srv/db:/d']}";
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Compose($"old: {Database}"));

        await cluster.DeployAsync("shop", Compose($"new: {Database}"));

        Assert.Equal([true, false, true], cluster.History.Select(container => container.IsRunning));
    }

    private static string Compose(string services, string volume = "") =>
        $"services: {{{services}}}\nvolumes: {{data: {{{volume}}}}}";

    private static string ReadOptions(string refusal) =>
        string.Join(' ', refusal.Split('\n').SelectMany(line => line.Split("add: ").Skip(1)));
}
