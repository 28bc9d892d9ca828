using Gantry.SystemTests.Testing;
using Gantry.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Tasks;

/// <summary>Tests that a server leaves nothing behind on its machine.</summary>
public sealed class TracesTests(LocalEngine engine)
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Packet_rules_are_removed_with_the_last_stack_and_restored_with_the_next()
    {
        var (first, second) = (RandomStack.CreateName("web"), RandomStack.CreateName("web"));
        var port = Ports.FindFree();
        await using var server = await ServerProcess.StartAsync(engine, Ct);
        Assert.Empty(await server.Cluster.GetTracesAsync(Ct));
        await server.DeployAndWaitAsync(first, Composes.Web(port, replicas: 1), Ct);
        await server.WaitUntilAsync(
            async token => (await server.Cluster.GetRulesAsync(token)).Count == 2,
            Eventually.WaitTimeout,
            "a table and a rule are there",
            Ct
        );

        await server.Api.TryRemoveAsync(first, Ct);

        await server.WaitUntilAsync(
            async token => (await server.Cluster.GetTracesAsync(token)).Count == 0,
            Eventually.WaitTimeout,
            "nothing of the cluster is left",
            Ct
        );
        await server.DeployAndWaitAsync(second, Composes.Web(port, replicas: 1), Ct);
        await using var caller = new PortCaller(port);
        await caller.WaitUntilAnsweredAsync(3, Ct);
    }

    [Fact]
    public async Task A_test_server_removes_all_its_cluster_resources_on_cleanup()
    {
        var stack = RandomStack.CreateName("web");
        var compose = Composes.Web(Ports.FindFree(), replicas: 2) + "\n    volumes: [data:/data]\nvolumes:\n  data:\n";
        ClusterOnEngine cluster;
        await using (var server = await ServerProcess.StartAsync(engine, Ct))
        {
            cluster = server.Cluster;
            await server.DeployAndWaitAsync(stack, compose, Ct);
            await server.WaitUntilAsync(
                async token => (await cluster.GetTracesAsync(token)).Count == 6,
                Eventually.WaitTimeout,
                "table, rule, containers, network and volume are there",
                Ct
            );
        }

        Assert.Empty(await cluster.GetTracesAsync(Ct));
    }
}
