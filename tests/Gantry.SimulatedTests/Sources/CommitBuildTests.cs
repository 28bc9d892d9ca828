using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Testing;

namespace Gantry.SimulatedTests.Sources;

/// <summary>When the cluster builds a commit, and what it deploys afterwards. The system test <c>BuilderTests</c> runs a real builder.</summary>
public sealed class CommitBuildTests
{
    [Fact]
    public async Task Only_a_changed_context_or_a_rebuild_starts_a_build_and_a_rollback_needs_none()
    {
        await using var shop = await BuiltShop.StartAsync(nodes: 2);
        var (cluster, builds) = (shop.Cluster, shop.Builder.Builds);
        await cluster.RunAsync($"{shop.Follow} --dry-run");
        Assert.Empty(builds);
        Assert.Contains("#1 building", (await cluster.RunAsync(shop.Follow)).Error, StringComparison.Ordinal);
        var first = cluster.RunningContainers("shop_web").Single();

        await shop.WaitForAsync(
            await shop.Git.CommitAsync("readme", [("README", "x"), ("app/.dockerignore", "notes"), ("app/notes", "x")]),
            "current"
        );
        await shop.WaitForAsync(await shop.PushAsync("v1", "environment: [A=b]"), "current");
        Assert.Equal(["shop v1"], builds);
        Assert.Equal(first.Details.Image, cluster.RunningContainers("shop_web").Single().Details.Image);

        // A file that is also mounted may be copied by the Dockerfile.
        await shop.WaitForAsync(await shop.PushAsync("v1", "volumes: ['./app/Dockerfile:/x:ro']"), "current");
        await shop.WaitForAsync(await shop.Git.CommitAsync("code", [("app/Dockerfile", "FROM other")]), "current");
        Assert.Equal(2, builds.Count);
        await cluster.RunAsync("source sync shop --rebuild");
        Assert.Equal(3, builds.Count);

        await cluster.RunAsync("stack rollback shop 1");
        Assert.Equal(3, builds.Count);
        Assert.Equal(first.Details.Image, cluster.RunningContainers("shop_web").Single().Details.Image);
    }

    [Fact]
    public async Task A_single_server_is_offered_the_label_in_a_terminal_and_yes_is_no_answer()
    {
        await using var shop = await BuiltShop.StartAsync();
        var cluster = shop.Cluster;
        await cluster.RunAsync($"node update {cluster.Nodes[0]} --label-rm gantry.build");
        var asking = shop.Follow.Replace(" --yes", "", StringComparison.Ordinal);
        (cluster.Client.IsTerminal, cluster.Client.Input) = (true, "y\n");

        Assert.Contains(
            "GANTRY_COMMIT",
            (await cluster.RunAsync(shop.Follow, ExitCode.Error)).Error,
            StringComparison.Ordinal
        );
        var accepted = await cluster.RunAsync(asking);

        Assert.Contains("runs code on that node", accepted.Out + accepted.Error, StringComparison.Ordinal);
        Assert.Equal(["v1"], shop.ListVersions());
    }

    [Fact]
    public async Task A_stored_variable_in_a_build_argument_leads_to_a_build()
    {
        await using var shop = await BuiltShop.StartAsync();
        await shop.PushAsync("'${V:-v1}'");
        await shop.Cluster.RunAsync(shop.Follow);

        await shop.Cluster.RunAsync("env set -p shop V=v2 --yes");

        Assert.Equal(["v2"], shop.ListVersions());
    }

    [Fact]
    public async Task A_variable_whose_build_fails_changes_nothing()
    {
        await using var shop = await BuiltShop.StartAsync();
        var commit = await shop.PushAsync("'${V:-v1}'", "environment: {V: '${V:-v1}'}");
        await shop.Cluster.RunAsync(shop.Follow);
        var web = Assert.Single(shop.Cluster.RunningContainers("shop_web")).Id;

        await shop.Cluster.RunAsync("env set -p shop V=broken --yes", ExitCode.DeploymentFailed);

        await shop.WaitForAsync(commit, "current");
        Assert.Equal(web, Assert.Single(shop.Cluster.RunningContainers("shop_web")).Id);
        Assert.Equal(["not_applied shop RolledBack"], await shop.Cluster.ListConditionsAsync());
        await shop.WaitForAsync(await shop.PushAsync("'${V:-v2}'"), "current");
        Assert.Equal(["v2"], shop.ListVersions());
    }

    [Fact]
    public async Task The_log_of_a_failed_build_hides_a_variable_from_a_viewer_after_it_was_replaced()
    {
        const string Password = "never-released-1";
        await using var shop = await BuiltShop.StartAsync();
        var cluster = shop.Cluster;
        shop.Builder.SetLog(cluster, $"#1 RUN login {Password}");
        await shop.PushAsync("'${V:-v1}', PASSWORD: '${PASSWORD:-none}'");
        await cluster.RunAsync(shop.Follow);
        await cluster.RunAsync($"env set -p shop V=broken PASSWORD={Password} --yes", ExitCode.DeploymentFailed);
        await cluster.RunAsync("user create ana --role viewer --no-password");
        var viewer = (await cluster.RunAsync("token create ci --user ana")).Out.Trim();
        await cluster.RunAsync("user create bo --role deployer --no-password");
        var deployer = (await cluster.RunAsync("token create cd --user bo")).Out.Trim();

        // The last of these builds removes the job that has failed. Its node keeps the log.
        foreach (var version in (string[])["v2", "v3", "v4"])
        {
            await cluster.RunAsync($"env set -p shop V={version} PASSWORD=next-{version} --yes");
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(15));
            Assert.Contains(Password, (await cluster.RunAsync("logs shop")).Out, StringComparison.Ordinal);

            cluster.Client["GANTRY_TOKEN"] = viewer;
            var log = (await cluster.RunAsync("logs shop")).Out;
            cluster.Client["GANTRY_TOKEN"] = deployer;

            Assert.Contains("RUN login", log, StringComparison.Ordinal);
            Assert.DoesNotContain(Password, log, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_commit_that_needs_a_build_is_downloaded_once()
    {
        await using var shop = await BuiltShop.StartAsync();
        await shop.Cluster.RunAsync(shop.Follow);

        await shop.WaitForAsync(await shop.PushAsync("v2"), "current");

        Assert.Equal(["v2"], shop.ListVersions());
        Assert.Equal(2, shop.Git.Downloads);
    }

    [Fact]
    public async Task A_variable_that_is_set_during_the_first_build_is_in_the_image_of_the_first_release()
    {
        await using var shop = await BuiltShop.StartAsync();
        var commit = await shop.PushAsync("'${V:-slow}'");
        await shop.Cluster.RunAsync($"{shop.Follow} --detach");
        await shop.Cluster.AdvanceUntilAsync(() => !shop.Builder.Builds.IsEmpty);

        await shop.Cluster.RunAsync("env set -p shop V=v2 --yes");

        await shop.WaitForAsync(commit, "current");
        Assert.Equal(["v2"], shop.ListVersions());
    }

    [Theory]
    [InlineData("*\n! src")]
    [InlineData("*\n!**.js")]
    [InlineData("src\n!other/../src")]
    public async Task A_file_that_an_exception_of_the_ignore_file_includes_leads_to_a_build(string patterns)
    {
        await using var shop = await BuiltShop.StartAsync();
        await shop.Git.CommitAsync("ignore", [("app/.dockerignore", patterns), ("app/src/d/a.js", "1")]);
        await shop.Cluster.RunAsync(shop.Follow);

        var commit = await shop.Git.CommitAsync(
            "change",
            [("app/src/d/a.js", "version https://git-lfs.github.com/spec/v1")]
        );

        Assert.Contains((await shop.WaitForAsync(commit, "current")).Warnings, warning =>
            warning.Contains("Git LFS", StringComparison.Ordinal)
        );
        Assert.Equal(2, shop.Builder.Builds.Count);
    }

    [Theory]
    [InlineData("broken", "has failed")]
    [InlineData("hungry", "memory limit")]
    [InlineData("slow", "timed out")]
    public async Task A_build_that_fails_makes_its_commit_red_and_leaves_the_stack_alone(string version, string reason)
    {
        await using var shop = await BuiltShop.StartAsync();
        var api = shop.Git.Api = new CommitStatusApi();
        shop.Cluster.WriteFile("status", api.Token);
        await shop.Cluster.RunAsync($"{shop.Follow} --image-timeout 1m --status-token-file status");
        var containers = shop.Cluster.RunningContainers("shop_web").Single().Id;

        var commit = await shop.PushAsync(version);
        var source = await shop.WaitForAsync(commit, "refused");
        await shop.Cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        Assert.Contains(reason, source.Problem, StringComparison.Ordinal);
        Assert.Equal(version != "slow", source.Problem!.EndsWith("the last line", StringComparison.Ordinal));
        Assert.Equal("failure", api.List(commit)[^1]);
        Assert.EndsWith($"/jobs?job={source.BuildJob}&run=1", api.FindLink(commit), StringComparison.Ordinal);
        Assert.Equal([containers], shop.Cluster.ListContainerIds());
        Assert.Equal(2, shop.Builder.Builds.Count);
        await shop.Cluster.RunAsync("source sync shop", ExitCode.DeploymentFailed);
        await shop.WaitForAsync(await shop.PushAsync("v2"), "current");
        Assert.Equal(["v2"], shop.ListVersions());
    }

    [Fact]
    public async Task A_stack_whose_first_build_fails_is_not_shown_as_running_and_gets_the_fix()
    {
        await using var shop = await BuiltShop.StartAsync();
        await shop.PushAsync("broken");

        await shop.Cluster.RunAsync(shop.Follow, ExitCode.DeploymentFailed);

        Assert.Equal("degraded", (await shop.Cluster.ListAsync<StackItem>("stack ls")).Single().State);
        await shop.WaitForAsync(await shop.PushAsync("v2"), "current");
        Assert.Equal(["v2"], shop.ListVersions());
    }

    [Fact]
    public async Task A_superseded_or_paused_build_never_deploys()
    {
        await using var shop = await BuiltShop.StartAsync();
        await shop.Cluster.RunAsync(shop.Follow);
        await shop.WaitForAsync(await shop.PushAsync("slow1"), "building");

        await shop.WaitForAsync(await shop.PushAsync("v2"), "current");
        var last = await shop.PushAsync("slow2");
        await shop.WaitForAsync(last, "building");
        await shop.Cluster.RunAsync("source pause shop");
        await shop.Cluster.AdvanceAsync(TimeSpan.FromMinutes(6));

        Assert.Equal(["v2"], shop.ListVersions());
        await shop.Cluster.RunAsync("source resume shop");
        await shop.WaitForAsync(last, "current");
        Assert.Equal(["slow2"], shop.ListVersions());
        Assert.Single(shop.Builder.Builds, "shop slow2");
        Assert.DoesNotContain(shop.Cluster.History, container =>
            container.Service == "shop_web" && shop.Builder.GetVersion(container) == "slow1"
        );
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_build_is_repeated_after_the_reboot_of_its_manager_or_its_builder(int victim)
    {
        await using var shop = await BuiltShop.StartAsync(nodes: 2);
        await shop.Cluster.RunAsync(shop.Follow);
        var commit = await shop.PushAsync("slow");
        await shop.Cluster.AdvanceUntilAsync(() => shop.Builder.Builds.Count == 2);

        shop.Cluster.Nodes[victim].PowerOff();
        await shop.Cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        await shop.Cluster.Nodes[victim].StartAsync();

        await shop.WaitForAsync(commit, "current");
        Assert.Equal(["slow"], shop.ListVersions());
    }

    [Fact]
    public async Task Three_stacks_of_one_repository_build_one_after_the_other_each_with_its_own_cache()
    {
        await using var shop = await BuiltShop.StartAsync();
        string[] stacks = ["one", "two", "three"];
        foreach (var stack in stacks)
            await shop.Cluster.RunAsync($"deploy {stack} --yes --detach --interval 5s --git {shop.Git.GetUrl()}");
        var most = 0;
        shop.Cluster.Stepped += () =>
            most = Math.Max(
                most,
                shop.Cluster.RunningContainers()
                    .Count(container => container.Service.Contains("-build-", StringComparison.Ordinal))
            );

        var commit = await shop.PushAsync("v2");
        foreach (var stack in stacks)
            await shop.WaitForAsync(commit, "current", stack);

        // The command waits for its own build, while the other sources change.
        await shop.Cluster.RunAsync("source sync two --rebuild --detach");
        await shop.Cluster.RunAsync("source sync one --rebuild");
        Assert.Equal(1, most);
        Assert.Equal(3, (await shop.ListTracesAsync("volume gantry-build.")).Count);
    }

    [Fact]
    public async Task Images_and_jobs_stay_bounded_and_go_with_their_stack()
    {
        await using var shop = await BuiltShop.StartAsync();
        await shop.Cluster.RunAsync(shop.Follow);
        for (var version = 2; version <= 14; version++)
            await shop.WaitForAsync(await shop.PushAsync($"v{version}"), "current");
        await shop.Cluster.AdvanceAsync(TimeSpan.FromSeconds(70));

        Assert.Equal(10, (await shop.ListTracesAsync("manifest shop/")).Count);
        Assert.Equal(10, (await shop.ListTracesAsync("image shop")).Count);
        Assert.Equal(3, (await shop.ListTracesAsync("container /shop-gantry-build")).Count);

        await shop.Cluster.RunAsync("stack rm shop --yes");
        await shop.Cluster.AdvanceAsync(TimeSpan.FromSeconds(70));
        Assert.Empty(await shop.ListTracesAsync("shop"));
    }

    [Fact]
    public async Task Tasks_run_only_on_the_architecture_of_their_builder()
    {
        await using var shop = await BuiltShop.StartAsync(nodes: 2);
        var other = shop.Cluster.Nodes[0];
        other.Engine.Info = other.Engine.Info with { Architecture = "aarch64" };
        await other.RestartEngineAsync();
        await shop.PushAsync("v1", "deploy: {replicas: 2}");

        await shop.Cluster.RunAsync(shop.Follow);
        await shop.Cluster.RunAsync("env set -p shop A=b --yes");

        Assert.DoesNotContain(shop.Cluster.History, container => container.Node == other);
        var source = await shop.WaitForAsync(await shop.PushAsync("v2", "platform: linux/arm64"), "refused");
        Assert.Contains("No builder has a platform", source.Problem, StringComparison.Ordinal);
    }

    [Fact]
    public async Task What_would_reach_beyond_the_repository_is_refused_before_any_build()
    {
        await using var shop = await BuiltShop.StartAsync();
        await shop.Cluster.RunAsync("secret set foreign --generate 32");
        (string Service, string Named)[] cases =
        [
            ("build: {context: app, privileged: true}", "build.privileged"),
            ("build: {context: app, network: host}", "build.network"),
            ("build: {context: app, ssh: [default]}", "build.ssh"),
            ("build: {context: app, tags: [other]}", "build.tags"),
            ("build: {context: app, cache_from: ['type=local,src=/x']}", "build.cache_from"),
            ("build: ..", "outside the repository"),
            ("build: 'https://example.com/x.git'", "outside the repository"),
            ("build: {context: app, dockerfile: ../../x}", "outside the repository"),
            ("build: {context: app, additional_contexts: {x: /etc}}", "outside the repository"),
            ("build: {context: app, secrets: [foreign]}", "external.secrets=foreign"),
            ("build: app, privileged: true", "privileged=true"),
        ];
        foreach (var (service, named) in cases)
        {
            await shop.Git.CommitAsync(
                "try",
                [
                    (
                        "compose.yaml",
                        $"services: {{web: {{{service}}}}}\nsecrets: {{foreign: {{name: foreign, x-gantry: {{generate: 32}}}}}}"
                    ),
                ]
            );
            var result = await shop.Cluster.TryRunAsync(shop.Follow);
            Assert.NotEqual(ExitCode.Ok, result.ExitCode);
            Assert.Contains(named, result.Error, StringComparison.Ordinal);
        }

        Assert.Empty(shop.Cluster.History);
    }

    [Fact]
    public async Task A_deployer_reads_the_log_of_a_build_but_gets_neither_its_container_nor_its_cache()
    {
        await using var shop = await BuiltShop.StartAsync();
        var cluster = shop.Cluster;
        await cluster.RunAsync(shop.Follow);
        var commit = await shop.PushAsync("slow");
        await cluster.AdvanceUntilAsync(() => shop.Builder.Builds.Count == 2);
        var job = (await shop.WaitForAsync(commit, "building")).BuildJob;
        await cluster.RunAsync("user create ana --role deployer --no-password");
        cluster.Client["GANTRY_TOKEN"] = (await cluster.RunAsync("token create ci --user ana")).Out.Trim();
        cluster.WriteFile(
            "compose.yaml",
            "services: {web: {image: 'sim:runs', volumes: ['cache:/x']}}\nvolumes: {cache: {name: gantry-build.shop}}"
        );

        Assert.Contains("#1 building", (await cluster.RunAsync($"logs {job}")).Out, StringComparison.Ordinal);
        foreach (
            var command in (string[])
                [$"exec {job} true", $"service update {job} --env-add A=b", $"run {job} true", "deploy other --yes"]
        )
            Assert.Contains("no permission", (await cluster.TryRunAsync(command)).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_danger_is_named_before_the_build_and_its_acceptance_holds_after_it()
    {
        await using var shop = await BuiltShop.StartAsync();
        await shop.Git.CommitAsync(
            "data",
            [("compose.yaml", SimulatedBuilder.Compose("v1", "volumes: ['data:/data']") + "volumes: {data: }")]
        );
        await shop.Cluster.RunAsync(shop.Follow);
        shop.Cluster.RunningContainers("shop_web").Single().WriteFile("/data/rows", "1");

        var commit = await shop.Git.CommitAsync(
            "rename",
            [("compose.yaml", SimulatedBuilder.Compose("v2", "volumes: ['other:/data']") + "volumes: {other: }")]
        );
        var problem = (await shop.WaitForAsync(commit, "refused")).Problem!;
        Assert.Single(shop.Builder.Builds);

        await shop.Cluster.RunAsync(problem.Split('\'')[1]["gantry ".Length..]);
        Assert.Equal(["v2"], shop.ListVersions());
    }
}
