using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing;

namespace Gantry.SystemTests.Network;

/// <summary>
/// Tests the basic operations on three machines. <c>./dev test-long engines</c> runs it on newer engines, too.
/// </summary>
[Trait(Tier.Name, Tier.Core)]
public sealed class ThreeMachinesTests
{
    private const int Port = 8080;
    private const int Scaled = 6;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_stack_is_deployed_scaled_and_replaced_when_an_engine_dies_with_its_containers()
    {
        await using var cluster = await LabCluster.StartAsync(workers: 2, Ct);
        await cluster.AllowLateHeartbeatsAsync(Ct);
        var machines = cluster.Lab.Machines;
        var stack = RandomStack.CreateName("three");

        await cluster.Server.DeployAndWaitAsync(
            stack,
            Composes.Web(Port, replicas: 3).Replace($"127.0.0.1:{Port}:", $"{Port}:", StringComparison.Ordinal),
            Ct
        );
        Assert.All(machines, machine => Assert.Single(machine.Engine.Running()));
        await AssertPortAnswersAsync(from: machines[0], at: machines[1]);
        await AssertPortAnswersAsync(from: machines[1], at: machines[2]);

        await cluster.Server.Api.ScaleAsync($"{stack}_web", Scaled, Ct);
        await UntilServedAsync("each machine has two of six", () => machines.All(m => m.Engine.Running().Count == 2));

        (await cluster.RunGantryAsync(Ct, "cluster", "update", "--suspect-after", "10s", "--down-after", "15s")).Expect(
            0
        );
        await machines[2].KillEngineAsync(Ct);
        await UntilServedAsync("six run on the two machines that are left", () =>
            machines.Take(2).Sum(m => m.Engine.Running().Count) == Scaled
        );
        await AssertPortAnswersAsync(from: machines[0], at: machines[1]);

        await machines[2].BootEngineAsync(Ct);
        await cluster.WaitUntilReadyAsync(Eventually.WaitTimeout, Ct);
        Assert.Equal(Scaled, cluster.Running().Count);

        Task<TimeSpan> UntilServedAsync(string claim, Func<bool> isPlaced) =>
            Eventually.HoldsAsync(
                async ct =>
                    isPlaced() && (await cluster.Server.Api.GetServicesAsync(stack, ct)).Single().InService == Scaled,
                Eventually.WaitTimeout,
                () => cluster.FormatDiagnosticsAsync(claim),
                Ct
            );
    }

    private static async Task AssertPortAnswersAsync(LabMachine from, LabMachine at) =>
        Assert.NotEmpty(
            await from.Network.RunAsync(Ct, "busybox", "wget", "-q", "-O", "-", $"http://{at.Address}:{Port}/")
        );
}
