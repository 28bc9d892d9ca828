using Gantry.Model.Api;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Stacks;

public sealed class StackOperatorTests
{
    private const string Database = "services: {db: {image: 'sim:v1', volumes: ['data:/d']}}\nvolumes: {data: {}}";

    [Fact]
    public async Task The_operator_of_one_stack_follows_its_move_and_sees_no_operation_of_another()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Database);
        await cluster.DeployAsync("blog", Database);
        await cluster.JoinAsync(cluster.AddMachine());
        await cluster.RunAsync("volume move shop_data --to two");
        await cluster.RunAsync("user create sam --role operator:blog --no-password");
        cluster.Client["GANTRY_TOKEN"] = (await cluster.RunAsync("token create ci --user sam")).Out.Trim();

        await cluster.RunAsync("volume move blog_data --to two");

        Assert.Equal(
            "move/blog_data",
            Assert.Single(await cluster.ListAsync<NodeOperationItem>("operation ls")).Subject
        );
    }
}
