using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Stacks;

/// <summary>Which values of its secrets a stack has after a rollback.</summary>
public sealed class RollbackSecretTests
{
    [Fact]
    public async Task A_replaced_secret_stays_replaced_and_one_of_the_files_goes_back_with_them()
    {
        const string Compose = """
            services: {web: {image: 'sim:runs', secrets: [key, own]}}
            secrets: {key: {external: true}, own: {file: ./own.txt}}
            """;
        await using var cluster = await TestCluster.StartAsync();
        await SetKeyAsync("leaked");
        cluster.WriteFile("own.txt", "first");
        await cluster.DeployAsync("shop", Compose);
        await SetKeyAsync("rotated");
        cluster.WriteFile("own.txt", "second");
        await cluster.DeployAsync("shop", Compose);

        await cluster.RunAsync("stack rollback shop --yes");

        var web = Assert.Single(cluster.RunningContainers());
        Assert.Equal(("rotated", "first"), (web.ReadFile("/run/secrets/key"), web.ReadFile("/run/secrets/own")));

        Task SetKeyAsync(string value)
        {
            cluster.WriteFile("key.txt", value);
            return cluster.RunAsync("secret set key key.txt");
        }
    }
}
