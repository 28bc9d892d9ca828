using Gantry.Model.Api;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing.Engine;

namespace Gantry.SimulatedTests.Nodes;

/// <summary>What a worker starts after a power cut, with and without a manager.</summary>
public sealed class BootTests
{
    private const string OnTwo = "deploy: {placement: {constraints: [node.hostname == two]}}";

    private const string Shop = $$$"""
        services:
          web: {image: 'sim:runs', ports: ['8080:80'], depends_on: {db: {condition: service_healthy}}, {{{OnTwo}}} }
          db: {image: 'sim:healthy-after-3s', volumes: ['data:/d'], {{{OnTwo}}} }
          cache: {image: 'sim:runs', volumes: ['/srv/cache:/d'], {{{OnTwo}}} }
        volumes: {data: {}}
        """;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_worker_alone_serves_what_it_ran_after_each_boot_and_restarts_nothing_when_the_manager_returns()
    {
        await using var cluster = await StartAsync(Shop);
        var before = cluster.RunningContainers().ConvertAll(container => (container.Id, container.Address));

        for (var day = 0; day < 2; day++)
        {
            await BootAloneAsync(cluster, TimeSpan.FromDays(1));

            Assert.Equal(before, cluster.RunningContainers().Select(container => (container.Id, container.Address)));
            var web = Assert.Single(cluster["two"].GetBackends(8080))!;
            Assert.True(
                web.Details.State.StartedAt
                    >= cluster.RunningContainers("shop_db")[0].Details.State.StartedAt.AddSeconds(3)
            );
        }

        cluster.History.Clear();
        await cluster["one"].StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(40));
        Assert.Empty(cluster.History);
        Assert.All(await cluster.ListAsync<TaskItem>("ps shop --all"), task =>
            Assert.Equal((true, 2), (task.InService, task.RestartCount))
        );
    }

    [Fact]
    public async Task With_a_manager_a_replaced_task_never_starts_and_the_others_start_in_place()
    {
        await using var cluster = await StartAsync(Shop);
        await cluster.DeployAsync("blog", "services: {web: {image: 'sim:runs', deploy: {replicas: 2}}}");
        var staying = cluster
            .RunningContainers()
            .Where(c => c.Service != "blog_web")
            .Select(c => c.Id)
            .Order()
            .ToList();
        cluster["two"].PowerOff();
        await cluster.AdvanceUntilAsync(() => cluster.RunningContainers("blog_web").Count == 2);
        cluster.History.Clear();

        await cluster["two"].StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));

        Assert.Equal(staying, cluster.History.Select(container => container.Id).Order());
    }

    [Theory]
    [InlineData("volumes: ['data:/d'], x-gantry: {standby: {interval: 1h}}")]
    [InlineData("volumes: ['shared:/d']")]
    [InlineData("volumes: ['/srv/db:/d'], x-gantry: {shared_folders: [/srv/db]}")]
    [InlineData("volumes: ['/var/tmp/db:/d'], x-gantry: {shared_folders: [/var/tmp/db]}")]
    [InlineData("x-gantry: {node_loss: {stop_after: 1h}}")]
    [InlineData("restart: on-failure, deploy: {mode: replicated-job}")]
    public async Task What_may_run_elsewhere_by_now_waits_for_a_manager(string keys)
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        await cluster.RunAsync("node update one --availability pause");
        await cluster.DeployAsync(
            "shop",
            "services: {db: {image: 'sim:runs', "
                + keys
                + "}}\nvolumes: {data: {}, shared: {driver_opts: {type: nfs, o: addr=192.0.2.9, device: ':/d'}}}",
            "--detach"
        );
        await cluster.AdvanceUntilAsync(() => cluster.RunningContainers().Count == 1);
        await cluster.RunAsync("node update one --availability active");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));

        await BootAloneAsync(cluster);
        Assert.Empty(cluster.RunningContainers());

        await cluster["one"].StartAsync();
        await cluster.AdvanceUntilAsync(() => cluster.RunningContainers().Count == 1);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(7)]
    public async Task A_container_that_was_down_or_starting_at_the_last_contact_gets_traffic(int secondsSinceCrash)
    {
        await using var cluster = await StartAsync(
            """
            services:
              web:
                image: sim:healthy-after-5s
                ports: ['8080:80']
                deploy: {restart_policy: {delay: 5s}, placement: {constraints: [node.hostname == two]}}
            """
        );
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(15));
        var (node, web) = (cluster["two"], Assert.Single(cluster.RunningContainers()));
        web.Exit(1);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(secondsSinceCrash));
        Assert.Empty(node.GetBackends(8080));

        await BootAloneAsync(cluster);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));

        Assert.Equal(web.Id, Assert.Single(node.GetBackends(8080))?.Id);
        Assert.True(web.HasAddress(Assert.Single(Assert.Single(node.Kernel.Rules.Virtual.All).Backends)));
    }

    [Fact]
    public async Task Without_a_manager_a_dead_node_loses_its_share_of_a_port_until_it_is_back()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        await cluster.DeployAsync(
            "shop",
            "services: {web: {image: 'sim:runs', ports: ['8080:80'], deploy: {replicas: 3}}}"
        );

        cluster["one"].PowerOff();
        cluster["three"].PowerOff();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
        Assert.Equal(["two"], ListBackends());

        await cluster["three"].StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(15));
        Assert.Equal(["three", "two"], ListBackends());

        IEnumerable<string?> ListBackends() => cluster["two"].GetBackends(8080).Select(b => b?.Node.Name).Order();
    }

    [Theory]
    [InlineData("/srv/app.conf", true)]
    [InlineData("/var/log/shop", true)]
    [InlineData("bound", true)]
    [InlineData("memory", true)]
    [InlineData("/var/tmp/nas/shop", false)]
    [InlineData("remote", false)]
    [InlineData("unmounted", false)]
    [InlineData("plugin", false)]
    [InlineData("/var/tmp/nas/shop", true, "ro")]
    [InlineData("remote", true, "ro")]
    [InlineData("/var/tmp/nas/app.sock", true)]
    // No other node replaces the task of a global service.
    [InlineData("remote", true, "rw", "global")]
    public async Task Storage_needs_a_manager_only_if_it_is_on_the_network(
        string source,
        bool starts,
        string access = "rw",
        string mode = "replicated"
    )
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        Directory.CreateDirectory(cluster["two"].GetPath("/srv/nas"));
        await File.WriteAllTextAsync(cluster["two"].GetPath("/srv/app.conf"), "", Ct);
        await File.WriteAllTextAsync(
            cluster["two"].GetPath("/proc/self/mountinfo"),
            "3 2 0:3 / /var/tmp/nas rw - nfs4 nas:/export rw",
            Ct
        );
        await cluster.DeployAsync(
            "shop",
            $$$"""
            services:
              db:
                image: 'sim:runs'
                volumes: ['{{{source}}}:/d:{{{access}}}']
                deploy: {mode: {{{mode}}}, placement: {constraints: [node.hostname == two]}}
            volumes:
              plugin: {driver: plugin}
              bound: {driver_opts: {type: none, o: bind, device: /srv}}
              remote: {driver_opts: {type: none, o: bind, device: /var/tmp/nas}}
              unmounted: {driver_opts: {type: none, o: bind, device: /srv/nas}}
              memory: {driver_opts: {type: tmpfs, device: tmpfs}}
            """
        );

        await BootAloneAsync(cluster);

        Assert.Equal(starts, cluster.RunningContainers() is [_]);
    }

    [Fact]
    public async Task A_task_that_was_being_stopped_stays_off()
    {
        await using var cluster = await StartAsync($"services:\n  web: {{image: 'sim:stops-after-5s', {OnTwo}}}");
        await cluster.RunAsync("stack stop shop --detach");
        await cluster.AdvanceAsync(TimeSpan.FromMilliseconds(100));
        Assert.Single(cluster.RunningContainers());

        await BootAloneAsync(cluster);

        Assert.Empty(cluster.RunningContainers());
    }

    [Fact]
    public async Task A_data_folder_from_before_an_update_does_not_bring_the_old_version_back()
    {
        await using var cluster = await StartAsync(Shop);
        var copy = cluster["two"].CopyDataDirectory();
        await cluster.RunAsync("service restart shop_db");
        cluster["two"].ReplaceDataDirectory(copy);

        await BootAloneAsync(cluster);

        Assert.Equal(["shop_cache", "shop_web"], cluster.RunningContainers().Select(c => c.Service).Order());
    }

    [Fact]
    public async Task A_start_that_fails_is_retried()
    {
        await using var cluster = await StartAsync(Shop);
        var gate = cluster["two"].Engine.Gate;
        gate.Fault = call =>
            $"{call}".Contains("start container", StringComparison.Ordinal)
                ? SimulatedErrorFactory.BadRequest(call, "no such device")
                : null;
        await BootAloneAsync(cluster);
        Assert.Empty(cluster.RunningContainers());

        gate.Fault = _ => null;

        await cluster.AdvanceUntilAsync(() => cluster.RunningContainers().Count == 3);
    }

    [Fact]
    public async Task A_restart_of_Gantry_does_not_prolong_stop_after()
    {
        await using var cluster = await StartAsync(
            "services: {web: {image: 'sim:runs', x-gantry: {node_loss: {stop_after: 60s}}, " + OnTwo + "}}"
        );
        cluster["two"].Disconnect();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(40));

        cluster["two"].Kill();
        await cluster["two"].StartAsync();

        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        Assert.Single(cluster.RunningContainers());
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(15));
        Assert.Empty(cluster.RunningContainers());
    }

    [Fact]
    public async Task Secrets_are_on_the_disk_only_while_the_cluster_allows_it()
    {
        await using var cluster = await StartAsync(
            $$$"""
            services:
              db: {image: 'sim:runs', secrets: [key], {{{OnTwo}}} }
              web: {image: 'sim:runs', configs: [site], {{{OnTwo}}} }
            secrets: {key: {file: ./key}}
            configs: {site: {content: settings}}
            """
        );
        var before = cluster.ListContainerIds();
        Assert.Equal(["shop_db"], (await cluster.GetAsync<ClusterItem>("cluster inspect")).NeedSecretsAtBoot);

        await BootAloneAsync(cluster);
        Assert.Equal("settings", Assert.Single(cluster.RunningContainers()).ReadFile("/site"));
        await AllowAsync(true);
        await BootAloneAsync(cluster);
        Assert.Equal(before, cluster.ListContainerIds());
        Assert.Equal("classified", cluster.RunningContainers("shop_db")[0].ReadFile("/run/secrets/key"));
        await AllowAsync(false);

        async Task AllowAsync(bool isAllowed)
        {
            await cluster["one"].StartAsync();
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));
            Assert.Equal(!isAllowed, IsOnDisk());
            await cluster.RunAsync($"cluster update --secrets-on-disk={isAllowed}");
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
            Assert.Equal(isAllowed, IsOnDisk());
        }

        bool IsOnDisk() =>
            Directory
                .GetFiles(cluster["two"].Settings.DataDirectory, "*.json", SearchOption.AllDirectories)
                .Any(file =>
                    File.ReadAllText(file).Contains(Convert.ToBase64String("classified"u8), StringComparison.Ordinal)
                );
    }

    [Fact]
    public async Task Secrets_on_disk_and_a_passphrase_exclude_each_other()
    {
        await using var cluster = await TestCluster.StartAsync();
        var server = cluster["one"];
        await cluster.RunAsync("cluster update --secrets-on-disk");

        Assert.Contains(
            "--secrets-on-disk",
            (await Assert.ThrowsAnyAsync<Exception>(() => RestartAsync("a long passphrase"))).Message,
            StringComparison.Ordinal
        );
        await RestartAsync(null);
        await cluster.RunAsync("cluster update --secrets-on-disk=false");
        await RestartAsync("a long passphrase");
        Assert.Contains(
            "--remove-passphrase",
            (await cluster.TryRunAsync("cluster update --secrets-on-disk")).Error,
            StringComparison.Ordinal
        );

        async Task RestartAsync(string? passphrase)
        {
            await server.StopAsync();
            server.Settings = server.Settings with { SecretsPassphrase = passphrase };
            await server.StartAsync();
        }
    }

    private static async Task<TestCluster> StartAsync(string compose)
    {
        var cluster = await TestCluster.StartAsync(nodes: 2);
        cluster.WriteFile("key", "classified");
        await cluster.DeployAsync("shop", compose);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        return cluster;
    }

    private static async Task BootAloneAsync(TestCluster cluster, TimeSpan timeOff = default)
    {
        cluster["one"].PowerOff();
        cluster["two"].PowerOff();
        await cluster.SkipAsync(timeOff + TimeSpan.FromSeconds(1));
        await cluster["two"].StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(8));
        Assert.Empty(cluster.RunningContainers());
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(8));
    }
}
