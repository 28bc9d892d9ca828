using Gantry.Cli.Output;
using Gantry.Model.Notifications;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Managers;

/// <summary>What a manager shows while one of its loops throws.</summary>
public sealed class FailingLoopTests
{
    [Fact]
    public async Task A_loop_that_keeps_failing_is_unhealthy_until_it_works_again()
    {
        await using var cluster = await TestCluster.StartAsync();
        await using var alerts = await AlertReceiver.StartAsync(cluster);

        await BreakAlertLoopAsync(cluster);

        Assert.Contains("AlertLoop", (await cluster.RunAsync("health", ExitCode.Error)).Out, StringComparison.Ordinal);
        Assert.Equal(["loop_failing cluster Failed"], await cluster.ListConditionsAsync());
        await RepairAlertLoopAsync(cluster);
        await cluster.RunAsync("health");
    }

    internal static async Task BreakAlertLoopAsync(TestCluster cluster)
    {
        await cluster["one"]
            .DamageStoreAsync(tx => tx.Put(tx.State.FindByName<NotificationChannel>("ops")! with { Open = [null!] }));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
    }

    internal static async Task RepairAlertLoopAsync(TestCluster cluster)
    {
        await cluster.RunAsync("notification rm ops");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(80));
        cluster.AcceptCrashes<NullReferenceException>();
    }
}
