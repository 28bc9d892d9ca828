using Gantry.SystemTests.Labs;
using Gantry.Testing;

namespace Gantry.SystemTests.Managers;

[Trait(Tier.Name, Tier.Smoke)]
public sealed class FailoverTests
{
    [Fact]
    public async Task Another_manager_takes_over_the_state_and_accepts_changes_when_the_leader_is_killed()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var cluster = new ManagerCluster(lab: null, size: 3, ct);
        await cluster.StartAsync();
        await cluster.RunAsync(cluster.Nodes[0], "echo 1 | gantry secret create before -");
        var leader = await cluster.WaitForManagersAsync(cluster.Nodes[0], 3);
        var survivor = cluster.Nodes.First(node => node != leader);

        await leader.Process.KillAsync(ct);

        Assert.NotSame(leader, await cluster.WaitForManagersAsync(survivor, 2));
        await cluster.RunAsync(survivor, "echo 2 | gantry secret create after -");
        Assert.Equal("after\nbefore", await cluster.RunAsync(survivor, "gantry secret ls -q"));
    }
}
