using Gantry.Model.Sources;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Sources;

public sealed class DefaultBranchTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_new_default_branch_is_deployed_only_on_request(bool isOfEarlierVersion)
    {
        await using var shop = await FollowedShop.StartAsync();
        await shop.Cluster.RunAsync(shop.Follow);
        if (isOfEarlierVersion)
        {
            var manager = shop.Cluster["one"];
            await manager.DamageStoreAsync(tx =>
                tx.Put(tx.State.GetAll<GitSource>().Single() with { PinnedRef = null })
            );
            await shop.PollAsync();
        }

        await shop.Git.CommitToBranchAsync("develop", VersionedApp.Compose("v2"));
        await shop.Git.RunAsync("git symbolic-ref HEAD refs/heads/develop");
        await shop.PollAsync();
        await shop.Cluster.RunAsync("source sync shop --yes");
        shop.AssertRuns("v1");

        await shop.Cluster.RunAsync("source update shop --ref develop --yes");
        shop.AssertRuns("v2");
    }
}
