using Gantry.Model.Api;
using Gantry.Model.Networks;
using Gantry.Testing.Cli;

namespace Gantry.UnitTests.Cli.Commands.Apps.Networks;

/// <summary><c>gantry network check</c></summary>
public sealed class NetworkCheckTests
{
    [Theory]
    [InlineData(false, false, 0)]
    [InlineData(true, false, 1)]
    [InlineData(true, true, 1)]
    [InlineData(false, true, 12)]
    public async Task The_check_succeeds_only_if_every_node_was_checked_without_problems(
        bool isWrong,
        bool isNodeMissing,
        int exitCode
    )
    {
        await using var server = new ScriptedServer();
        var status = new ClusterNetworkStatus(
            [new NodeNetworkStatus([], [], []) { Node = "n1" }],
            isWrong ? [new NetworkInconsistency("n1", null, "It is wrong.")] : [],
            isNodeMissing ? ["n2"] : []
        );
        server.Json("GET /v1/network-status", status, ApiJsonContext.Default.ClusterNetworkStatus);

        var result = await new CliRun(server).RunAsync("network", "check");

        Assert.Equal(exitCode, result.ExitCode);
        Assert.Equal(isWrong, result.Out.Contains("It is wrong.", StringComparison.Ordinal));
        Assert.Equal(isNodeMissing, result.Error.Contains("n2", StringComparison.Ordinal));
    }
}
