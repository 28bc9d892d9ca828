using Gantry.Cli.Output;
using Gantry.Tests.Cluster.Simulation;

namespace Gantry.Tests.Cluster;

/// <summary>The upload of a binary. The cluster tests replace real binaries.</summary>
[Collection(nameof(InProcess))]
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
