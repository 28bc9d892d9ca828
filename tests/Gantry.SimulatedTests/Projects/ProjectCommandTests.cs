using Gantry.Cli.Output;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing.Cli;

namespace Gantry.SimulatedTests.Projects;

/// <summary>Compose's commands in the folder of a project.</summary>
public sealed class ProjectCommandTests
{
    private const string Shop = """
        name: shop
        services:
          web: {image: 'sim:runs', depends_on: [db], ports: ['8080:80']}
          db: {image: 'sim:runs', volumes: ['data:/data']}
        volumes: {data: {} }
        """;

    [Fact]
    public async Task Services_are_stopped_started_restarted_and_scaled_by_their_short_names()
    {
        await using var cluster = await StartAsync();
        var db = Assert.Single(cluster.RunningContainers("shop_db")).Id;

        await cluster.RunAsync("stop web");
        Assert.Equal([db], cluster.ListContainerIds());
        await cluster.RunAsync("start");
        var web = Assert.Single(cluster.RunningContainers("shop_web")).Id;
        await cluster.RunAsync("restart web");
        Assert.NotEqual(web, Assert.Single(cluster.RunningContainers("shop_web")).Id);
        await cluster.RunAsync("scale web=2");

        Assert.Equal(2, cluster.RunningContainers("shop_web").Count);
        Assert.Equal(db, Assert.Single(cluster.RunningContainers("shop_db")).Id);
        Assert.DoesNotContain(
            "db",
            (await cluster.RunAsync("ps web --format '{{.Name}}'")).Out,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Down_needs_consent_and_up_finds_the_data_and_the_history_again()
    {
        await using var cluster = await StartAsync();
        Assert.Single(cluster.RunningContainers("shop_db")).WriteFile("/data/row", "kept");

        await cluster.RunAsync("down", ExitCode.Usage);
        Assert.Equal(2, cluster.RunningContainers().Count);
        await cluster.RunAsync("down --yes");
        Assert.Empty(cluster.RunningContainers());
        await cluster.RunAsync("history");
        await cluster.RunAsync("up -d");

        Assert.Equal("kept", Assert.Single(cluster.RunningContainers("shop_db")).ReadFile("/data/row"));
        Assert.Single(cluster.RunningContainers("shop_web"));
    }

    [Fact]
    public async Task A_stack_that_is_down_frees_its_port_and_cannot_take_it_back()
    {
        const string Other = "services: {web: {image: 'sim:runs', ports: ['8080:80']}}";
        await using var cluster = await StartAsync();
        cluster.WriteFile("other/compose.yaml", Other);
        await cluster.RunAsync("up -f other/compose.yaml", ExitCode.Error);

        await cluster.RunAsync("down --yes");
        await cluster.RunAsync("up -f other/compose.yaml");

        Assert.Contains("8080", (await cluster.RunAsync("start", ExitCode.Error)).Error, StringComparison.Ordinal);
        await cluster.RunAsync("up", ExitCode.Error);
        Assert.Equal("other_web", Assert.Single(cluster.RunningContainers()).Service);
    }

    [Fact]
    public async Task A_folder_remembers_its_stack_and_a_change_must_choose_between_two()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("staging", "services: {web: {image: 'sim:runs'}}");

        var first = (await cluster.RunAsync("scale web=2")).Error;
        Assert.StartsWith("Stack staging on this machine", first, StringComparison.Ordinal);
        await cluster.RunAsync("up -p production");
        var refused = await cluster.RunAsync("stop", ExitCode.Usage);
        await cluster.RunAsync("stop -p staging");

        Assert.Contains("-p production", refused.Error, StringComparison.Ordinal);
        Assert.Equal("production_web", Assert.Single(cluster.RunningContainers()).Service);
    }

    [Fact]
    public async Task Removing_a_published_port_needs_consent()
    {
        await using var cluster = await StartAsync();
        cluster.WriteFile("compose.yaml", Shop.Replace(", ports: ['8080:80']", "", StringComparison.Ordinal));

        var refused = await cluster.RunAsync("up", ExitCode.Usage);

        Assert.Contains("removes port 8080", refused.Error, StringComparison.Ordinal);
        await cluster.RunAsync("up --yes");
    }

    [Fact]
    public async Task Status_shows_services_addresses_and_missing_backups_in_80_columns()
    {
        await using var cluster = await StartAsync();
        cluster.Client.IsTerminal = true;
        cluster.Client["NO_COLOR"] = "1";

        var status = (await cluster.RunAsync("status")).Out;
        var tasks = (await cluster.RunAsync("ps")).Out;

        Assert.Matches(@"web +running +1/1 +sim:runs +port 8080", status);
        Assert.Contains("Last backup: none", status, StringComparison.Ordinal);
        Assert.All((status + tasks).Split('\n'), line => Assert.True(line.Length <= 80, line));
    }

    [Theory]
    [InlineData("describe web", "gantry explain")]
    [InlineData("compose up -d", "Leave out this word")]
    [InlineData("rollout restart web", "gantry restart SERVICE")]
    [InlineData("down web", "gantry stop SERVICE")]
    [InlineData("config", "gantry stack config")]
    [InlineData("env unset A", "gantry env rm")]
    [InlineData("rollout undo", "gantry rollback")]
    [InlineData("up --scale web=2", "gantry scale")]
    public async Task A_habit_gets_a_pointer_to_the_right_command(string command, string expected)
    {
        var result = await new CliRun().RunAsync(command.Split(' '));

        Assert.Equal(ExitCode.Usage, result.ExitCode);
        Assert.Contains(expected, result.Error, StringComparison.Ordinal);
    }

    private static async Task<TestCluster> StartAsync()
    {
        var cluster = await TestCluster.StartAsync();
        cluster.WriteFile("compose.yaml", Shop);
        await cluster.RunAsync("up");
        return cluster;
    }
}
