using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Network;

/// <summary>A server alone on a machine of a lab.</summary>
public sealed class LabClusterTests
{
    [Fact]
    public async Task A_machine_recovers_everything_deployed_after_a_power_loss()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var cluster = await LabCluster.StartAsync(workers: 0, ct);
        var stack = RandomStack.CreateName("power");
        await cluster.Server.DeployAndWaitAsync(stack, Composes.Sleeper(replicas: 3), ct);
        var before = cluster.Running();
        Assert.Equal(await IdsAsync(cluster, stack, ct), before.Select(c => c.Id).Order(StringComparer.Ordinal));
        await using var sampler = new InvariantSampler(
            _ => Task.FromResult(cluster.Running()),
            _ => Task.FromResult<IReadOnlyList<string>>([]),
            async token => cluster.Server.HasExited ? null : (await cluster.Server.TryGetStatusAsync(token))?.Revision
        );

        await cluster.ServerMachine.PowerOffAsync(ct);

        // A process leaves its namespace before the runtime learns of its exit.
        await Eventually.HoldsAsync(
            _ => Task.FromResult(cluster.Server.HasExited),
            Eventually.WaitTimeout,
            () => Task.FromResult("the server has exited"),
            ct
        );
        Assert.Empty(cluster.Running());
        await cluster.ServerMachine.PowerOnAsync(ct);
        await cluster.Server.StartAgainAsync(ct);

        await cluster.Server.WaitUntilAsync(
            async token => cluster.Running() is { Count: 3 } && await cluster.Server.IsInServiceAsync(stack, token),
            Eventually.WaitTimeout,
            "all three run again",
            ct
        );
        Assert.Equal(before.Select(c => c.Id).Order(), cluster.Running().Select(c => c.Id).Order());
        await sampler.AssertHeldAsync();
    }

    private static async Task<IReadOnlyList<string>> IdsAsync(LabCluster cluster, string stack, CancellationToken ct) =>
        [.. (await cluster.Server.Cluster.GetRunningAsync(stack, ct)).Select(c => c.Id).Order(StringComparer.Ordinal)];
}
