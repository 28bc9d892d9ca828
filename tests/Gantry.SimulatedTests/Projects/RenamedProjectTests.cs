using Gantry.Cli.Output;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Projects;

/// <summary>A project whose folder is renamed from <c>shop</c> to <c>webshop</c>.</summary>
public sealed class RenamedProjectTests
{
    private const string Shop = "services: {db: {image: 'sim:runs', volumes: ['data:/data']}}\nvolumes: {data: {}}\n";
    private const string Advice = "`name: shop`";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_terminal_is_asked_and_the_old_name_brings_the_data_back(bool isRemoved)
    {
        await using var cluster = await StartRenamedAsync(isRemoved);
        cluster.Client.IsTerminal = true;
        cluster.Client.Input = "n\n";

        var declined = await cluster.RunAsync("up", ExitCode.Error);
        cluster.Client.IsTerminal = false;
        cluster.WriteFile("compose.yaml", $"name: shop\n{Shop}");
        await cluster.RunAsync("up");

        Assert.Contains(Advice, declined.Out + declined.Error, StringComparison.Ordinal);
        Assert.Equal("kept", Assert.Single(cluster.RunningContainers()).ReadFile("/data/row"));
    }

    [Theory]
    [InlineData("up --dry-run", Shop, true)]
    [InlineData("up --accept renamed-folder:webshop", Shop, false)]
    [InlineData("plan", Shop, true)]
    [InlineData("plan webshop", Shop, false)]
    [InlineData("up -p webshop", Shop, false)]
    [InlineData("up", $"name: staging\n{Shop}", false)]
    [InlineData("up", "services: {db: {image: 'sim:runs', volumes: ['rows:/data']}}\nvolumes: {rows: {}}", false)]
    [InlineData("up", "services: {kv: {image: 'sim:runs', volumes: ['data:/data']}}\nvolumes: {data: {}}", false)]
    public async Task A_plan_is_warned_unless_it_names_the_stack_or_has_another_project(
        string command,
        string compose,
        bool warns
    )
    {
        await using var cluster = await StartRenamedAsync(isRemoved: true);
        cluster.WriteFile("compose.yaml", compose);

        var result = await cluster.RunAsync(command);

        Assert.Equal(warns, result.Error.Contains(Advice, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("up")]
    [InlineData("up --yes")]
    public async Task A_script_is_refused(string command)
    {
        await using var cluster = await StartRenamedAsync(isRemoved: true);

        var refused = await cluster.RunAsync(command, ExitCode.Error);

        Assert.Contains("--accept renamed-folder:webshop", refused.Error, StringComparison.Ordinal);
        Assert.Empty(cluster.RunningContainers());
    }

    [Fact]
    public async Task A_project_with_other_volumes_is_not_taken_for_a_stack_whose_folder_is_gone()
    {
        await using var cluster = await StartRenamedAsync(isRemoved: false);
        cluster.WriteFile("compose.yaml", "services: {db: {image: 'sim:runs'}}");

        Assert.DoesNotContain(Advice, (await cluster.RunAsync("up")).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_new_stack_takes_over_a_volume_as_the_question_says()
    {
        await using var cluster = await StartRenamedAsync(isRemoved: false);
        (cluster.Client.IsTerminal, cluster.Client.Input) = (true, "n\n");
        var declined = await cluster.RunAsync("up", ExitCode.Error);
        cluster.Client.IsTerminal = false;

        Assert.Contains("'gantry stack rm shop'", declined.Out + declined.Error, StringComparison.Ordinal);
        await cluster.RunAsync("stack rm shop --yes");
        cluster.WriteFile(
            "compose.yaml",
            Shop.Replace("data: {}", "data: {name: shop_data}", StringComparison.Ordinal)
        );
        await cluster.RunAsync("up");

        Assert.Equal("kept", Assert.Single(cluster.RunningContainers()).ReadFile("/data/row"));
    }

    private static async Task<TestCluster> StartRenamedAsync(bool isRemoved)
    {
        var cluster = await TestCluster.StartAsync();
        var (before, after) = (cluster.GetClientPath("shop"), cluster.GetClientPath("webshop"));
        cluster.WriteFile("shop/compose.yaml", Shop);
        cluster.Client.WorkingDirectory = before;
        await cluster.RunAsync("up");
        Assert.Single(cluster.RunningContainers()).WriteFile("/data/row", "kept");
        if (isRemoved)
            await cluster.RunAsync("stack rm shop --yes");
        Directory.Move(before, after);
        cluster.Client.WorkingDirectory = after;
        return cluster;
    }
}
