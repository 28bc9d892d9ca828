using Gantry.Cli.Output;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Managers;

/// <summary>The upload of a binary. The cluster tests replace real binaries.</summary>
public sealed class UpgradeCommandTests
{
    [Fact]
    public async Task A_node_that_is_lost_at_the_upload_is_named()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        cluster.WriteFile("next", new string('x', 4 << 20));
        cluster["two"].PowerOff();

        var result = await cluster.RunAsync("cluster upgrade --to next", ExitCode.Error);

        Assert.Contains("Cannot upgrade node two. The binary was not copied", result.Error, StringComparison.Ordinal);
    }
}
