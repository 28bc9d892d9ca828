using Gantry.Model.Api;

namespace Gantry.SimulatedTests.Backups;

/// <summary>What a service's own <c>x-gantry.backup</c> takes from the default policy.</summary>
public sealed class BackupPolicyTests
{
    [Theory]
    [InlineData("{backup: {verify: {command: check}}}", true, "@monthly", "7 daily, 4 weekly")]
    [InlineData("{backup: {pause: false, schedule: '@yearly', keep_daily: 0}}", false, "@yearly", "4 weekly")]
    public async Task An_own_policy_inherits_what_it_does_not_say(
        string policy,
        bool pauses,
        string schedule,
        string keeps
    )
    {
        await using var shop = await Shop.StartAsync(policy, nodes: 1);
        await shop.RunAsync("backup configure --volumes @monthly");
        var wasPaused = false;
        shop.Home.Engine.Gate.Fault = call =>
        {
            wasPaused |= call.Operation == "pause container";
            return null;
        };

        // A volume that nothing writes to needs no pause.
        await using (File.OpenWrite(shop.Home.GetVolumePath("shop_data", "order")))
            await shop.BackUpAsync();

        var plan = (await shop.Cluster.GetAsync<ClusterStatus>("cluster status")).Backups.Single(item =>
            item.Name == "shop_db"
        );
        Assert.Equal((pauses, schedule, keeps), (wasPaused, plan.Schedule, plan.AlsoKeeps));
    }
}
