using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Model.Sources;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing;

namespace Gantry.SimulatedTests.Sources;

/// <summary>Which branches get a preview, what it may use, and when it is deleted.</summary>
public sealed class PreviewTests
{
    private const string TurnOn = "source update shop --previews feature/* --preview-domain pre.test --yes";
    private const string Traces = "shop-feature";

    /// <summary>A built service with a route, a database with a generated password, and a folder of the project that it writes to.</summary>
    internal static string Compose(string version) =>
        SimulatedBuilder.Compose(
            version,
            "environment: {URL: '${URL:-none}'}, x-gantry: {ingress: {host: '${GANTRY_PREVIEW_HOST:-shop.test}', port: 80}}"
        )
        + """
              db: {image: 'sim:runs', volumes: ['data:/data', './app:/uploads'], secrets: [password]}
            volumes: {data: }
            secrets: {password: {x-gantry: {generate: 32}}}
            """;

    [Fact]
    public async Task A_branch_gets_its_own_stack_and_nothing_of_production_and_leaves_nothing()
    {
        await using var shop = await StartAsync(nodes: 2);
        var cluster = shop.Cluster;
        await cluster.RunAsync("env set -p shop URL=production --yes");
        await cluster.RunAsync("backup configure --volumes @hourly");
        var production = cluster.ListContainerIds();

        var preview = (
            await shop.WaitForAsync(await shop.Git.CommitToBranchAsync("feature/A_b", Compose("b1")), "current")
        ).Stack;
        var (web, db) = (
            cluster.RunningContainers($"{preview}_web").Single(),
            cluster.RunningContainers($"{preview}_db").Single()
        );
        db.WriteFile("/uploads/photo", "x");

        Assert.Equal(("b1", "none"), (shop.Builder.GetVersion(web), web.GetVariable("URL")));
        Assert.All(
            db.Details.Mounts.Select(mount => mount.Name)
                .OfType<string>()
                .Concat(db.Details.NetworkSettings.Networks.Keys),
            name => Assert.StartsWith(preview, name, StringComparison.Ordinal)
        );
        Assert.Equal((512 << 20, 900), (db.Details.HostConfig.Memory, db.Details.HostConfig.OomScoreAdj));
        Assert.Matches(
            @"feature/A_b +running +https://feature-a-b-\w{6}\.pre\.test",
            (await cluster.RunAsync("status shop")).Out
        );
        Assert.DoesNotContain(preview, (await cluster.RunAsync("cluster status")).Out, StringComparison.Ordinal);

        // A poll without news writes nothing.
        var sources = cluster.Nodes[0].State!.GetAll<GitSource>().ToList();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(12));
        Assert.Equal(sources, cluster.Nodes[0].State!.GetAll<GitSource>());

        await cluster.RunAsync("env set -p shop --previews URL=staging --yes");
        await cluster.AdvanceUntilAsync(() =>
            cluster.RunningContainers($"{preview}_web") is [var only] && only.GetVariable("URL") == "staging"
        );
        Assert.Equal("URL=production", (await cluster.RunAsync("env ls -p shop")).Out.Trim());

        await shop.Git.RunAsync("git branch -D feature/A_b");
        await AssertNothingIsLeftAsync(shop);
        Assert.Equal(production, cluster.ListContainerIds());
    }

    [Fact]
    public async Task Turning_previews_on_needs_an_operator_and_a_confirmation_and_names_what_the_repository_hands_over()
    {
        await using var shop = await BuiltShop.StartAsync();
        var cluster = shop.Cluster;
        await shop.Git.CommitAsync(
            "env",
            [
                ("compose.yaml", SimulatedBuilder.Compose("v1", "ports: ['81:80'], environment: ['DB=${DB}']")),
                (".env", "DB=db.example.com"),
            ]
        );
        await shop.Git.CommitToBranchAsync("feature/old", Compose("b1"));
        await cluster.RunAsync(shop.Follow);

        var asked = await cluster.RunAsync(TurnOn.Replace(" --yes", "", StringComparison.Ordinal), ExitCode.Usage);
        foreach (
            var text in (string[])
                [
                    "only if an operator accepts them: .env (with DB)",
                    "runs code",
                    "deleted with its volumes",
                    "ports: !reset []",
                ]
        )
            Assert.Contains(text, asked.Error, StringComparison.Ordinal);

        await cluster.RunAsync("user create ana --role deployer:shop --no-password");
        var token = (await cluster.RunAsync("token create ci --user ana")).Out.Trim();
        cluster.Client["GANTRY_TOKEN"] = token;
        Assert.Contains("Only an operator", (await cluster.TryRunAsync(TurnOn)).Error, StringComparison.Ordinal);
        cluster.Client["GANTRY_TOKEN"] = "";
        await cluster.RunAsync(TurnOn);
        await cluster.RunAsync(shop.Follow);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));
        Assert.Empty(await shop.ListTracesAsync(Traces));

        // The role in the parent shows the preview.
        cluster.Client["GANTRY_TOKEN"] = token;
        await shop.WaitForAsync(await shop.Git.CommitToBranchAsync("feature/old", Compose("b2")), "current");
    }

    [Fact]
    public async Task What_production_has_is_refused_whatever_the_rules_of_the_parent_allow()
    {
        await using var shop = await StartAsync();
        await shop.Cluster.RunAsync(
            "source update shop --allow external.volumes=* --allow external.secrets=* --allow external.networks=* --allow privileged=true"
        );
        var production = shop.Cluster.History.Count;
        (string Service, string TopLevel, string Named)[] cases =
        [
            ("volumes: ['data:/data']", "volumes: {data: {name: shop_data}}", "shop_data"),
            ("secrets: [password]", "secrets: {password: {name: shop_password, external: true}}", "shop_password"),
            ("networks: [default]", "networks: {default: {name: shop_default, external: true}}", "shop_default"),
            ("x-gantry: {ingress: {host: shop.test, path: /cart, port: 80}}", "", "no host of the preview"),
            ("x-gantry: {ingress: {host: later.test, port: 80}}", "", "no host of the preview"),
            ("x-gantry: {ingress: {host: '*.x-${GANTRY_PREVIEW_HOST}', port: 80}}", "", "no host of the preview"),
            ("ports: ['81:80']", "", "publishes a port"),
            ("privileged: true", "", "no access to the nodes"),
            (
                $"volumes: [{{type: image, source: '{shop.Cluster.RunningContainers("shop_web")[0].Details.Image}', target: /x}}]",
                "",
                "by its ID"
            ),
            (
                "volumes: [{type: image, source: gantry.internal/shop/gantry-build, target: /x}]",
                "",
                "gantry.internal/shop"
            ),
        ];
        foreach (var (service, topLevel, named) in cases)
        {
            var commit = await shop.Git.CommitToBranchAsync(
                "feature/x",
                $"services: {{web: {{image: 'sim:runs', {service}}}}}\n{topLevel}"
            );
            Assert.Contains(named, (await shop.WaitForAsync(commit, "refused")).Problem, StringComparison.Ordinal);
        }

        Assert.Equal(production, shop.Cluster.History.Count);
    }

    [Fact]
    public async Task A_broken_preview_causes_no_notification()
    {
        await using var shop = await StartAsync();
        await using var alerts = await AlertReceiver.StartAsync(shop.Cluster);

        await shop.WaitForAsync(await shop.Git.CommitToBranchAsync("feature/x", Compose("broken")), "refused");
        await shop.WaitForAsync(await shop.PushAsync("broken"), "refused");
        await shop.Cluster.AdvanceAsync(TimeSpan.FromMinutes(2));

        Assert.Equal(["shop"], alerts.Open.Select(alert => alert.Subject));
    }

    [Fact]
    public async Task A_failed_poll_removes_nothing_and_a_node_that_returns_loses_the_data_too()
    {
        await using var shop = await StartAsync(nodes: 2);
        var (cluster, worker) = (shop.Cluster, shop.Cluster.Nodes[1]);
        var onWorker = Compose("b1")
            .Replace(
                "secrets: [password]",
                $"deploy: {{placement: {{constraints: ['node.hostname=={worker}']}}}}",
                StringComparison.Ordinal
            );
        var preview = (
            await shop.WaitForAsync(await shop.Git.CommitToBranchAsync("feature/x", onWorker), "current")
        ).Stack;

        shop.Git.Token = "new";
        await shop.Git.RunAsync("git branch -D feature/x");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        Assert.Equal(["b1"], shop.ListVersions(preview));

        worker.PowerOff();
        shop.Git.Token = null;
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
        await worker.StartAsync();
        await AssertNothingIsLeftAsync(shop);
    }

    [Theory]
    [InlineData("source update shop --previews '' --yes")]
    [InlineData("source update shop --previews other/* --yes")]
    [InlineData("stack rm shop --yes")]
    [InlineData("stack rm PREVIEW --yes")]
    public async Task No_preview_outlives_its_reason(string command)
    {
        await using var shop = await StartAsync();
        shop.Cluster.RunningContainers("shop_db").Single().WriteFile("/data/rows", "1");
        var preview = (
            await shop.WaitForAsync(await shop.Git.CommitToBranchAsync("feature/x", Compose("b1")), "current")
        ).Stack;

        await shop.Cluster.RunAsync("source rm shop", ExitCode.Error);
        await shop.Cluster.RunAsync(command.Replace("PREVIEW", preview, StringComparison.Ordinal));

        await AssertNothingIsLeftAsync(shop);
        Assert.True(File.Exists(shop.Cluster.Nodes[0].GetVolumePath("shop_data", "rows")));
    }

    [Fact]
    public async Task Previews_are_bounded_in_number_and_age_and_similar_names_stay_apart()
    {
        await using var shop = await StartAsync();
        await shop.Cluster.RunAsync("source update shop --preview-limit 2");
        var prefix = $"feature/{new string('x', 100)}";
        var first = await shop.WaitForAsync(
            await shop.Git.CommitToBranchAsync($"{prefix}_1", Compose("b1")),
            "current"
        );
        await shop.WaitForAsync(await shop.Git.CommitToBranchAsync($"{prefix}/1", Compose("b2")), "current");
        var third = await shop.Git.CommitToBranchAsync("feature/third", Compose("b3"));
        await shop.Cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        Assert.Contains(
            "feature/third",
            (await shop.Cluster.GetAsync<SourceItem>("source inspect shop")).PreviewProblem,
            StringComparison.Ordinal
        );

        await shop.Cluster.SkipAsync(TimeSpan.FromDays(4));
        await shop.WaitForAsync(await shop.Git.CommitToBranchAsync($"{prefix}_1", Compose("b4")), "current");
        await shop.Cluster.SkipAsync(TimeSpan.FromDays(4));
        var last = await shop.WaitForAsync(third, "current");

        Assert.Equal(
            ["shop", last.Stack, first.Stack],
            (await shop.Cluster.ListAsync<SourceItem>("source ls")).Select(source => source.Stack)
        );
    }

    [Fact]
    public async Task A_stack_or_its_data_is_never_adopted()
    {
        await using var shop = await StartAsync();
        var cluster = shop.Cluster;
        var name = (
            await shop.WaitForAsync(await shop.Git.CommitToBranchAsync("feature/x", Compose("b1")), "current")
        ).Stack;
        await cluster.RunAsync($"stack rm {name} --yes");
        await cluster.DeployAsync(
            name,
            "services: {db: {image: 'sim:runs', volumes: ['data:/data']}}\nvolumes: {data: }"
        );
        cluster.RunningContainers($"{name}_db").Single().WriteFile("/data/rows", "1");

        await shop.Git.CommitToBranchAsync("feature/x", Compose("b2"));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));
        await cluster.RunAsync($"stack rm {name} --yes");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));
        Assert.Contains(
            "has left data",
            (await cluster.GetAsync<SourceItem>("source inspect shop")).PreviewProblem,
            StringComparison.Ordinal
        );
        await shop.Git.RunAsync("git branch -D feature/x");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));

        Assert.True(File.Exists(cluster.Nodes[0].GetVolumePath($"{name}_data", "rows")));
    }

    [Fact]
    public async Task The_build_of_a_preview_makes_way_for_production()
    {
        await using var shop = await StartAsync();
        var slow = await shop.Git.CommitToBranchAsync("feature/x", Compose("slow"));
        await shop.Cluster.AdvanceUntilAsync(() => shop.Builder.Builds.Count == 2);

        await shop.WaitForAsync(await shop.Git.CommitAsync("fix", [("compose.yaml", Compose("v2"))]), "current");

        await shop.WaitForAsync(slow, "building");
        Assert.Equal(["slow"], shop.ListVersions((await shop.WaitForAsync(slow, "current")).Stack));
    }

    [Fact]
    public async Task An_env_file_needs_acceptance_and_loses_to_the_variables_of_the_previews()
    {
        await using var shop = await StartAsync();
        await shop.Git.CommitAsync("env", [("app/production.env", "DB=production\nKEPT=1\n")]);
        await shop.Cluster.RunAsync("env set -p shop --previews DB=scratch OTHER=1 --yes");

        var commit = await shop.Git.CommitToBranchAsync(
            "feature/x",
            "services: {web: {image: 'sim:runs', env_file: app/production.env}}"
        );

        var refused = await shop.WaitForAsync(commit, "refused");
        await shop.Cluster.RunAsync(refused.Problem!.Split(": gantry ")[^1]);

        var web = shop.Cluster.RunningContainers($"{(await shop.WaitForAsync(commit, "current")).Stack}_web").Single();
        Assert.Equal(
            ("scratch", "1", null),
            (web.GetVariable("DB"), web.GetVariable("KEPT"), web.GetVariable("OTHER"))
        );
    }

    [Fact]
    public async Task A_variable_that_only_production_stores_is_named_and_never_blank()
    {
        const string Admin = "services: {web: {image: 'sim:runs', environment: {PASSWORD: '${ADMIN_PASSWORD}'}}}";
        await using var shop = await BuiltShop.StartAsync();
        await shop.Cluster.RunAsync("env set -p shop ADMIN_PASSWORD=production --yes");
        await shop.Git.CommitAsync("shop", [("compose.yaml", Admin)]);
        await shop.Cluster.RunAsync(shop.Follow);

        Assert.Contains(
            "ADMIN_PASSWORD would be blank",
            (await shop.Cluster.RunAsync(TurnOn)).Error,
            StringComparison.Ordinal
        );
        var commit = await shop.Git.CommitToBranchAsync("feature/x", $"{Admin}\n");
        await shop.WaitForAsync(commit, "refused");
        await shop.Cluster.RunAsync("env set -p shop --previews ADMIN_PASSWORD=preview --yes");

        var preview = (await shop.WaitForAsync(commit, "current")).Stack;
        Assert.Equal("preview", shop.Cluster.RunningContainers($"{preview}_web").Single().GetVariable("PASSWORD"));
    }

    [Fact]
    public async Task A_preview_builds_the_image_whose_tag_production_runs()
    {
        await using var shop = await BuiltShop.StartAsync();
        await shop.Git.CommitAsync("shop", [("compose.yaml", SimulatedBuilder.Compose("v1", "image: 'sim:runs'"))]);
        await shop.Cluster.RunAsync(shop.Follow);
        await shop.Cluster.RunAsync(TurnOn);

        var commit = await shop.Git.CommitToBranchAsync(
            "feature/x",
            SimulatedBuilder.Compose("b1", "image: 'sim:runs'")
        );

        Assert.Equal(["b1"], shop.ListVersions((await shop.WaitForAsync(commit, "current")).Stack));
    }

    [Fact]
    public async Task A_domain_that_a_wildcard_route_covers_is_refused()
    {
        await using var shop = await BuiltShop.StartAsync();
        await shop.Git.CommitAsync(
            "shop",
            [
                (
                    "compose.yaml",
                    "services: {web: {image: 'sim:runs', x-gantry: {ingress: {host: '*.pre.test', port: 80}}}}"
                ),
            ]
        );
        await shop.Cluster.RunAsync(shop.Follow);

        Assert.Contains(
            "preview.pre.test",
            (await shop.Cluster.RunAsync(TurnOn, ExitCode.Error)).Error,
            StringComparison.Ordinal
        );
        await shop.Cluster.RunAsync(TurnOn.Replace("pre.test", "preview.pre.test", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_preview_has_a_password_until_that_is_removed()
    {
        await using var shop = await StartAsync();
        var preview = (
            await shop.WaitForAsync(await shop.Git.CommitToBranchAsync("feature/x", Compose("b1")), "current")
        ).Stack;
        var state = () => shop.Cluster.Nodes[0].State!;

        Assert.Matches(
            @"^GANTRY_PREVIEW_PASSWORD=\w{20}$",
            (await shop.Cluster.RunAsync("env ls -p shop --previews")).Out.Trim()
        );
        Assert.True(state().FindService(preview, "web")!.Spec.Ingress.Single().NeedsPassword());
        Assert.False(state().FindService("shop", "web")!.Spec.Ingress.Single().NeedsPassword());

        await shop.Cluster.RunAsync("env rm -p shop --previews GANTRY_PREVIEW_PASSWORD --yes");
        await shop.Cluster.RunAsync(TurnOn);
        await shop.Cluster.AdvanceUntilAsync(() =>
            !state().FindService(preview, "web")!.Spec.Ingress.Single().NeedsPassword()
        );
        Assert.Empty(await shop.Cluster.ListConditionsAsync());
    }

    [Fact]
    public async Task A_preview_runs_only_the_schedules_of_its_own_file()
    {
        const string Job = "{image: 'sim:exit-0', x-gantry: {cron: {schedule: '* * * * *'}}}";
        await using var shop = await StartAsync();
        await shop.Git.CommitAsync(
            "preview",
            [("compose.preview.yaml", "services: {report: {x-gantry: {cron: {schedule: '* * * * *'}}}}")]
        );

        var commit = await shop.Git.CommitToBranchAsync("feature/x", $"services: {{mail: {Job}, report: {Job}}}");
        var preview = (await shop.WaitForAsync(commit, "current")).Stack;
        await shop.Cluster.AdvanceAsync(TimeSpan.FromMinutes(2));

        var state = shop.Cluster.Nodes[0].State!;
        Assert.Empty(state.GetRuns(state.FindService(preview, "mail")!.Id));
        Assert.NotEmpty(state.GetRuns(state.FindService(preview, "report")!.Id));

        var refused = await shop.Cluster.RunAsync($"cron resume {preview}_mail", ExitCode.Error);
        Assert.Contains("compose.preview.yaml", refused.Error, StringComparison.Ordinal);
        await shop.Cluster.RunAsync($"cron resume {preview}_report");
    }

    [Theory]
    [InlineData("", "key")]
    [InlineData("name: k,", "k")]
    public async Task All_previews_get_a_secret_from_one_variable_as_advised(string name, string shown)
    {
        var compose = WithStoredSecret(name);
        await using var shop = await StartAsync();
        await shop.Cluster.RunAsync("source update shop --previews '' --yes");
        await shop.Git.CommitAsync("secret", [("compose.yaml", compose)]);

        var advice = (await shop.Cluster.RunAsync(TurnOn)).Error;
        Assert.Contains($"for the secret {shown}. For all previews", advice, StringComparison.Ordinal);
        await shop.Git.CommitAsync(
            "preview",
            [("compose.preview.yaml", "secrets: {key: !override {environment: KEY}}")]
        );
        await shop.Cluster.RunAsync("env set -p shop --previews KEY=first --yes");
        foreach (var branch in (string[])["feature/a", "feature/b"])
            await shop.WaitForAsync(await shop.Git.CommitToBranchAsync(branch, compose), "current");

        Assert.Equal(["first", "first"], ListKeys(shop));
        await shop.Cluster.RunAsync("env set -p shop --previews KEY=second --yes");
        await shop.Cluster.AdvanceUntilAsync(() => ListKeys(shop) is ["second", "second"]);
    }

    [Fact]
    public async Task A_refused_preview_is_deployed_once_it_has_its_secret()
    {
        await using var shop = await StartAsync();
        var commit = await shop.Git.CommitToBranchAsync("feature/x", WithStoredSecret());
        var refused = await shop.WaitForAsync(commit, "refused");
        Assert.Contains("gantry env set -p shop --previews", refused.Problem, StringComparison.Ordinal);

        shop.Cluster.Client.Input = "own";
        await shop.Cluster.RunAsync($"secret set key -p {refused.Stack}");

        await shop.WaitForAsync(commit, "current");
        Assert.Equal(["own"], ListKeys(shop));
    }

    [Fact]
    public async Task The_status_links_to_the_host_of_the_preview_and_ends_with_a_branch_that_is_still_building()
    {
        const string TwoRoutes = """
            services:
              api: {image: 'sim:runs', x-gantry: {ingress: {host: 'api-${GANTRY_PREVIEW_HOST}', port: 80}}}
              web: {image: 'sim:runs', x-gantry: {ingress: {host: '${GANTRY_PREVIEW_HOST}', port: 80}}}
            """;
        await using var shop = await StartAsync();
        var (cluster, api) = (shop.Cluster, new CommitStatusApi());
        shop.Git.Api = api;
        cluster.WriteFile("status", api.Token);
        await cluster.RunAsync("source update shop --status-token-file status");

        var routed = await shop.Git.CommitToBranchAsync("feature/x", TwoRoutes);
        var preview = (await shop.WaitForAsync(routed, "current")).Stack;
        await cluster.AdvanceUntilAsync(() => api.List(routed, preview) is [.., not "pending"]);
        Assert.Matches(@"^success https://feature-x-\w{6}\.pre\.test$", api.List(routed, preview)[^1]);

        var slow = await shop.Git.CommitToBranchAsync("feature/x", Compose("slow"));
        await cluster.AdvanceUntilAsync(() => api.List(slow, preview) is ["pending"]);
        await shop.Git.RunAsync("git branch -D feature/x");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        Assert.Equal(["pending", "error"], api.List(slow, preview));
        Assert.Empty(api.List(slow));
    }

    private static string WithStoredSecret(string more = "") =>
        "services: {job: {image: 'sim:runs', x-gantry: {secret_env: {KEY: key}}}}\n"
        + $"secrets: {{key: {{{more} environment: UNUSED, x-gantry: {{stored: true}}}}}}";

    private static List<string> ListKeys(BuiltShop shop) =>
        [.. shop.Cluster.RunningContainers().Select(container => container.GetVariable("KEY")).OfType<string>()];

    internal static async Task<BuiltShop> StartAsync(int nodes = 1, int managers = 1)
    {
        var shop = await BuiltShop.StartAsync(nodes, managers);
        await shop.Git.CommitAsync("shop", [("compose.yaml", Compose("v1"))]);
        await shop.Cluster.RunAsync(shop.Follow);
        await shop.Cluster.RunAsync(TurnOn);
        return shop;
    }

    // Nodes look for unused images once a minute.
    private static async Task AssertNothingIsLeftAsync(BuiltShop shop)
    {
        await shop.Cluster.AdvanceAsync(TimeSpan.FromSeconds(100));
        Assert.Empty(await shop.ListTracesAsync(Traces));
    }
}
