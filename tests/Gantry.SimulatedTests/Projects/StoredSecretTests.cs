using Gantry.Cli.Output;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing;

namespace Gantry.SimulatedTests.Projects;

/// <summary>Secrets that belong to a stack, and whose values only the cluster has.</summary>
public sealed class StoredSecretTests
{
    private const string Generated = "{x-gantry: {generate: 32}}";
    private const string Stored = "{file: ./only-on-a-laptop, x-gantry: {stored: true}}";

    [Fact]
    public async Task A_generated_secret_lasts_as_long_as_the_volumes()
    {
        await using var cluster = await StartAsync(Generated);
        await cluster.RunAsync("up");
        var value = Read(cluster);
        Assert.Matches("^[A-Za-z0-9]{32}$", value);
        Assert.Contains("already up to date", (await cluster.RunAsync("up")).Out, StringComparison.Ordinal);

        string[] commands =
        [
            "env set V=2",
            "rollback",
            "down --yes",
            "up",
            "stack rm shop --yes",
            "secret prune --all --yes",
            "up",
        ];
        foreach (var command in commands)
            await cluster.RunAsync(command);
        Assert.Equal(value, Read(cluster));

        await cluster.RunAsync("down -v --yes");
        await cluster.RunAsync("up");
        Assert.NotEqual(value, Read(cluster));
    }

    [Fact]
    public async Task A_secret_keeps_its_value_when_it_changes_from_a_file_to_generated()
    {
        await using var cluster = await StartAsync("{file: ./key}");
        cluster.WriteFile("key", "first");
        await cluster.RunAsync("up");

        cluster.WriteFile("compose.yaml", Compose(Generated));
        foreach (var command in (string[])["up", "stack rm shop --yes", "up"])
            await cluster.RunAsync(command);

        Assert.Equal("first", Read(cluster));
    }

    [Fact]
    public async Task The_deployer_of_a_stack_sets_its_secret_as_the_refused_deploy_advises()
    {
        await using var cluster = await StartAsync(Stored);
        await LogInAsDeployerAsync(cluster);

        var refused = await cluster.TryRunAsync("up");
        Assert.Contains("gantry secret set key -p shop", refused.Error, StringComparison.Ordinal);
        cluster.Client.Input = "first";
        await cluster.RunAsync("secret set key -p shop");
        await cluster.RunAsync("up");
        cluster.Client.Input = "second";
        var set = await cluster.RunAsync("secret set key");
        await cluster.RunAsync("up");

        Assert.Equal("second", Read(cluster));
        Assert.DoesNotContain("replaces", set.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("secret set shared")]
    [InlineData("secret set free")]
    [InlineData("secret set key -p blog")]
    [InlineData("secret set eu_key -p shop")]
    [InlineData("secret set key")]
    [InlineData("secret rollback key")]
    [InlineData("secret rm shared")]
    public async Task The_deployer_of_a_stack_cannot_change_what_others_use(string command)
    {
        await using var cluster = await StartAsync(Generated);
        cluster.Client.Input = "value";
        await cluster.RunAsync("up");
        await cluster.RunAsync("secret set key");
        await cluster.RunAsync("secret set shared");
        cluster.WriteFile(
            "other.yaml",
            "{services: {web: {image: 'sim:runs', secrets: [shop_key]}}, secrets: {shop_key: {external: true}}}"
        );
        await cluster.RunAsync("deploy shop_eu -f other.yaml");
        await LogInAsDeployerAsync(cluster);

        var refused = await cluster.TryRunAsync(command);

        Assert.Contains("can only change what belongs", refused.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("secret set key hunter2")]
    [InlineData("secret set key=hunter2")]
    [InlineData("secret create key --from-literal=hunter2")]
    public async Task A_value_in_the_arguments_is_refused_and_not_repeated(string command)
    {
        await using var cluster = await StartAsync(Stored);

        var refused = await cluster.RunAsync(command, ExitCode.Usage);

        Assert.DoesNotContain("hunter2", refused.Out + refused.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_restored_stack_gets_its_generated_secret_and_its_unnamed_volume_back()
    {
        await Restic.SkipIfMissingAsync();
        await using var cluster = await TestCluster.StartAsync();
        cluster.WriteFile(
            "compose.yaml",
            Compose(Generated).Replace("image:", "volumes: [/data], image:", StringComparison.Ordinal)
        );
        await cluster.RunAsync("up");
        var value = Read(cluster);
        var volume = Path.GetFileName(Directory.GetDirectories(cluster["one"].Engine.VolumesFolder!).Single());
        await File.WriteAllTextAsync(
            cluster["one"].GetVolumePath(volume, "row"),
            "saved",
            TestContext.Current.CancellationToken
        );
        var backup = (await cluster.RunAsync("backup run shop_web")).Out.Trim();

        await cluster.RunAsync("down -v --yes");
        await cluster.RunAsync($"backup restore {backup} --yes");
        await cluster.RunAsync("up");

        Assert.Equal(value, Read(cluster));
        Assert.Equal(
            "saved",
            await File.ReadAllTextAsync(
                cluster["one"].GetVolumePath(volume, "row"),
                TestContext.Current.CancellationToken
            )
        );
    }

    private static async Task<TestCluster> StartAsync(string secret)
    {
        var cluster = await TestCluster.StartAsync();
        cluster.WriteFile("compose.yaml", Compose(secret));
        return cluster;
    }

    private static async Task LogInAsDeployerAsync(TestCluster cluster) =>
        cluster.Client["GANTRY_TOKEN"] = (await cluster.RunAsync("token create ci --role deployer:shop")).Out.Trim();

    private static string Compose(string secret) =>
        $$"""
            name: shop
            services:
              web: {image: 'sim:runs', environment: {V: '${V:-1}'}, x-gantry: {secret_env: {KEY: key} } }
            secrets: {key: {{secret}} }
            """;

    private static string? Read(TestCluster cluster) =>
        Assert.Single(cluster.RunningContainers("shop_web")).GetVariable("KEY");
}
