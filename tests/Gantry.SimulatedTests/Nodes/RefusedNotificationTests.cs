using Gantry.Model.Api;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Nodes;

/// <summary>A receiver that answers a message with status 400.</summary>
public sealed class RefusedNotificationTests
{
    [Fact]
    public async Task One_refused_message_does_not_hold_back_the_next()
    {
        await using var cluster = await TestCluster.StartAsync();
        await using var alerts = await AlertReceiver.StartAsync(cluster);
        string? refused = null;
        alerts.IsInvalid = message => message.Id == (refused ??= message.Id);

        await SendTwoAsync(cluster);

        Assert.NotEqual(refused, Assert.Single(alerts.Messages).Id);
        var events = await cluster.ListAsync<EventItem>("events --since 1h --until 0s");
        Assert.Single(events, item => item.Event.Message.Contains("was dropped", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_receiver_that_refuses_all_messages_gets_them_once_it_is_repaired()
    {
        await using var cluster = await TestCluster.StartAsync();
        await using var alerts = await AlertReceiver.StartAsync(cluster);
        alerts.IsInvalid = _ => true;
        await SendTwoAsync(cluster);

        alerts.IsInvalid = _ => false;

        await cluster.AdvanceUntilAsync(() => alerts.Messages.Count == 2);
    }

    private static async Task SendTwoAsync(TestCluster cluster)
    {
        await cluster.TryRunAsync("notification test ops");
        await cluster.TryRunAsync("notification test ops");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));
    }
}
