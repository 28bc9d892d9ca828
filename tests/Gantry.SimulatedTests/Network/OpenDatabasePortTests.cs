using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Network;

/// <summary>The warning for a database that everyone can reach.</summary>
public sealed class OpenDatabasePortTests
{
    [Fact]
    public async Task A_plan_warns_of_a_database_port_unless_it_is_bound_to_one_address()
    {
        await using var cluster = await TestCluster.StartAsync();
        cluster.WriteFile(
            "compose.yaml",
            "services: {db: {image: x, ports: ['15432:5432', '127.0.0.1:6379:6379', '8080:80']}}"
        );

        var plan = await cluster.RunAsync("plan shop");

        Assert.Contains("gantry port-forward shop_db 5432", plan.Out + plan.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("Redis", plan.Out + plan.Error, StringComparison.Ordinal);
    }
}
