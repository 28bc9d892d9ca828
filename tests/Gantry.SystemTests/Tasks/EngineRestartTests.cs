using Gantry.Model.Nodes;
using Gantry.SystemTests.Testing;
using Gantry.Testing;

namespace Gantry.SystemTests.Tasks;

/// <summary>Tests restarts of a real dockerd while the server keeps running.</summary>
[Trait(Tier.Name, Tier.Smoke)]
[Trait(Tier.Name, Tier.EveryEngine)]
public sealed class EngineRestartTests
{
    [Fact]
    public async Task Every_service_recovers_without_duplicates_after_an_engine_restart()
    {
        var ct = TestContext.Current.CancellationToken;
        var stack = RandomStack.CreateName("restarted");
        await using var engine = await OwnEngine.StartAsync(ct);
        await using var server = await ServerProcess.StartAsync(
            new ServerPlace(engine.Engine, engine.SocketPath) { EngineGoesToo = true },
            ct
        );
        await server.DeployAndWaitAsync(stack, Composes.Sleeper(replicas: 4), ct);
        var before = await server.Cluster.GetRunningAsync(stack, ct);

        await engine.StopAsync(ct);
        await server.WaitUntilAsync(
            async token => (await server.Api.GetNodesAsync(token)).Items.Single().State == NodeState.EngineDown,
            Eventually.WaitTimeout,
            "the engine is missed",
            ct
        );
        await engine.StartAgainAsync(ct);
        await using var sampler = new InvariantSampler(server.Cluster);
        await server.WaitUntilAsync(
            async token =>
                await server.IsInServiceAsync(stack, token)
                && (await server.Cluster.GetRunningAsync(stack, token)).Count == 4,
            Eventually.WaitTimeout,
            "all four run again",
            ct
        );

        var after = await server.Cluster.GetRunningAsync(stack, ct);
        Assert.Equal(before.Select(c => c.Slot), after.Select(c => c.Slot));
        Assert.Equal(4, (await server.Api.GetTasksAsync(stack, all: true, ct)).Count(t => t.State == "running"));
        await sampler.AssertHeldAsync();
        Assert.False(server.HasExited);
    }
}
