using Gantry.SimulatedTests.Managers;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Nodes;

/// <summary>A heartbeat promises that an alert would arrive.</summary>
public sealed class HeartbeatChannelTests
{
    [Fact]
    public async Task It_stops_while_alerts_cannot_be_worked_out()
    {
        await using var cluster = await TestCluster.StartAsync();
        await using var alerts = await AlertReceiver.StartAsync(cluster);
        await alerts.AddHeartbeatAsync(cluster);

        await FailingLoopTests.BreakAlertLoopAsync(cluster);
        var before = alerts.Heartbeats;
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(90));

        Assert.Equal(before, alerts.Heartbeats);
        await FailingLoopTests.RepairAlertLoopAsync(cluster);
        Assert.True(alerts.Heartbeats > before);
    }

    [Fact]
    public async Task It_stops_while_another_channel_does_not_accept_its_messages()
    {
        await using var cluster = await TestCluster.StartAsync();
        await using var alerts = await AlertReceiver.StartAsync(cluster);
        await alerts.AddHeartbeatAsync(cluster);

        alerts.RefusesMessages = true;
        await cluster.TryRunAsync("notification test ops");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(90));

        Assert.Equal(1, alerts.Heartbeats);
        Assert.Contains(
            "because channel ops",
            (await cluster.RunAsync("notification ls -o json")).Out,
            StringComparison.Ordinal
        );
        alerts.RefusesMessages = false;
        await cluster.AdvanceUntilAsync(() => alerts.Heartbeats > 1);
    }
}
