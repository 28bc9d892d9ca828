using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Stacks;
using Gantry.SimulatedTests.Simulation;
using static Gantry.SimulatedTests.Stacks.ChangedShop;

namespace Gantry.SimulatedTests.Stacks;

/// <summary>Changes without new files, and what is left of those that fail.</summary>
public sealed class AmendmentTests
{
    [Fact]
    public async Task A_variable_after_a_failed_commit_changes_the_code_that_runs()
    {
        await using var shop = await StartAsync(followsGit: true);
        await shop.ChangeAsync(Files, "bad");

        await shop.ChangeAsync(Variable, "3");

        Assert.Equal(("0", "3"), (shop.Read()[Files], shop.Read()[Variable]));
        Assert.False(shop.IsGreen("bad"));
        Assert.Equal("failed", (await shop.Cluster.GetAsync<SourceItem>("source inspect shop")).State);
    }

    [Fact]
    public async Task A_failed_variable_is_kept_but_only_its_own_retry_applies_it()
    {
        await using var shop = await StartAsync();
        await shop.ChangeAsync(Variable, "1");
        await shop.ChangeAsync(Variable, "bad");
        var history = await shop.Cluster.ListAsync<StackRevisionItem>("history");
        Assert.Equal(2, Assert.Single(history, revision => revision.IsCurrent).Revision);

        await shop.ChangeAsync(Files, "1");

        Assert.Equal(("1", "1"), (shop.Read()[Files], shop.Read()[Variable]));
        Assert.Equal("X=1\n# Not applied: X=bad\n", (await shop.Cluster.RunAsync("env ls")).Out);
        Assert.Equal(["not_applied shop RolledBack"], await shop.Cluster.ListConditionsAsync());
        await shop.Cluster.RunAsync("env set X=bad --yes", ExitCode.DeploymentFailed);
        await shop.Cluster.RunAsync("env set X=1 --yes");
        Assert.Equal("X=1\n", (await shop.Cluster.RunAsync("env ls")).Out);
    }

    [Fact]
    public async Task A_failed_secret_is_named_and_can_be_tried_again()
    {
        await using var shop = await StartAsync();
        await shop.ChangeAsync(Secret, "bad");
        await shop.ChangeAsync(Files, "1");
        Assert.Equal(("1", "0"), (shop.Read()[Files], shop.Read()[Secret]));
        Assert.Equal(["not_applied shop RolledBack"], await shop.Cluster.ListConditionsAsync());
        shop.Cluster.History.Clear();

        await shop.ChangeAsync(Secret, "bad");

        Assert.Contains(shop.Cluster.History, container => container.GetVariable(Secret) == "bad");
    }

    [Fact]
    public async Task A_variable_undoes_neither_a_scale_nor_the_rollback_of_a_service()
    {
        await using var shop = await StartAsync();
        await shop.ChangeAsync(Files, "1");
        await shop.Cluster.RunAsync("service rollback shop_web");
        await shop.Cluster.RunAsync("service scale shop_web=2");

        await shop.ChangeAsync(Variable, "1");
        await shop.ChangeAsync(OtherVariable, "1");

        Assert.Equal(
            ["0 1 1", "0 1 1"],
            shop.Cluster.RunningContainers("shop_web")
                .Select(web => $"{web.GetVariable(Files)} {web.GetVariable(Variable)} {web.GetVariable(OtherVariable)}")
        );
    }

    [Fact]
    public async Task A_form_does_not_start_a_stack_that_is_down()
    {
        await using var shop = await StartAsync();
        await shop.Cluster.RunAsync("down --yes");

        await shop.ChangeAsync(Form, "@hourly");

        Assert.Empty(shop.Cluster.RunningContainers());
        Assert.Equal("down", Assert.Single(await shop.Cluster.ListAsync<StackItem>("stack ls")).State);
    }

    [Fact]
    public async Task The_editor_stores_a_comment()
    {
        await using var shop = await StartAsync();
        var file = Assert.Single((await shop.Cluster.CallAsync(StackApi.GetFiles.Bind("shop"))).Files);
        var edited = file with { Content = $"# a comment\n{file.Content}" };
        var request = new DeployRequest(new Bundle([edited], [], new Dictionary<string, string>(), []))
        {
            KeepsFiles = true,
        };

        await shop.Cluster.CallAsync(StackApi.Deploy.Bind("shop", request));

        Assert.Equal([edited], (await shop.Cluster.CallAsync(StackApi.GetFiles.Bind("shop"))).Files);
    }

    [Fact]
    public async Task A_rollback_keeps_the_variables_that_were_added_and_names_those_that_it_sets_back()
    {
        await using var shop = await StartAsync();
        await shop.ChangeAsync(Variable, "1");
        await shop.Cluster.RunAsync("env set X=2 Y=2 --yes");

        var rollback = await shop.Cluster.RunAsync("rollback");

        Assert.Contains("sets these stored variables back: X.", rollback.Error, StringComparison.Ordinal);
        Assert.Equal("X=1\nY=2\n", (await shop.Cluster.RunAsync("env ls")).Out);
    }

    [Fact]
    public async Task A_database_gets_an_older_image_only_if_that_is_accepted()
    {
        await using var cluster = await TestCluster.StartAsync();
        foreach (var version in (int[])[15, 16, 17])
            cluster.AddImage($"postgres:{version}", _ => new());
        await cluster.DeployAsync("shop", Compose(16));
        await cluster.DeployAsync("shop", Compose(17));

        foreach (var older in (int[])[15, 16])
            Assert.Contains(
                "--accept downgrade:shop_db",
                (await cluster.DeployAsync("shop", Compose(older), exitCode: ExitCode.Error)).Error,
                StringComparison.Ordinal
            );
        var onNewVolume = await cluster.DeployAsync(
            "shop",
            Compose(15)
                .Replace("'data:", "'new:", StringComparison.Ordinal)
                .Replace("{data:", "{new:", StringComparison.Ordinal),
            "--dry-run"
        );
        Assert.DoesNotContain("downgrade", onNewVolume.Out + onNewVolume.Error, StringComparison.Ordinal);
        var rollback = await cluster.RunAsync("stack rollback shop");
        Assert.Equal(["postgres:17", "16"], Describe());

        await cluster.RunAsync(rollback.Error.Split("To go back anyway: gantry ")[1].Split('\n')[0]);
        Assert.Equal(["postgres:16", "16"], Describe());

        string?[] Describe() =>
            [
                cluster.Nodes[0].State!.FindService("shop", "db")!.Container.Image,
                Assert.Single(cluster.RunningContainers("shop_web")).GetVariable("V"),
            ];

        static string Compose(int version) =>
            $$$"""
                services:
                  web: {image: 'sim:runs', environment: {V: {{{version}}} }}
                  db: {image: 'postgres:{{{version}}}', volumes: ['data:/var/lib/postgresql/data'], x-gantry: {backup: {schedule: 'off'} }}
                volumes: {data: {}}
                """;
    }

    [Theory]
    [InlineData("", false)]
    [InlineData("M=false", false)]
    [InlineData("M=true", true)]
    public async Task A_variable_turns_maintenance_on_and_off(string dotenv, bool isOn)
    {
        await using var cluster = await TestCluster.StartAsync();
        cluster.WriteFile(".env", dotenv);

        await cluster.DeployAsync(
            "shop",
            "services: {web: {image: 'sim:runs', x-gantry: {ingress: {host: shop.test, port: 80, maintenance: '${M:-false}'}}}}"
        );

        Assert.Equal(
            isOn,
            (await cluster.RunAsync("status -p shop")).Out.Contains("(maintenance)", StringComparison.Ordinal)
        );
    }
}
