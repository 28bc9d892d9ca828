using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Stacks;

/// <summary>A stack whose stored data makes the reconcile round throw.</summary>
public sealed class FailedStackTests
{
    private const string Batch = "services: {job: {image: 'sim:runs', x-gantry: {job: {deadline: 24h}}}}";

    [Theory]
    [InlineData("deploy batch --yes --detach", 1)]
    [InlineData("stack rm batch --yes", 0)]
    public async Task It_is_notified_stops_no_other_stack_and_can_be_deployed_or_removed(string repair, int containers)
    {
        await using var cluster = await TestCluster.StartAsync();
        await using var alerts = await AlertReceiver.StartAsync(cluster);
        await cluster.DeployAsync("shop", "services: {web: {image: 'sim:runs'}}");
        await cluster.DeployAsync("batch", Batch, "--detach");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));

        await cluster["one"]
            .DamageStoreAsync(tx =>
            {
                var job = tx.State.FindService("batch", "job")!;
                var endless = job.FileSpec.Job! with { Deadline = TimeSpan.MaxValue };
                tx.Put(job with { FileSpec = job.FileSpec with { Job = endless } });
            });
        await cluster.RunAsync("service scale shop_web=3");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(70));

        Assert.Equal(4, cluster.RunningContainers().Count);
        Assert.Equal(["reconcile_failed batch Failed"], await cluster.ListConditionsAsync());
        Assert.Equal(
            ["degraded", "running"],
            (await cluster.ListAsync<StackItem>("stack ls")).Select(stack => stack.State)
        );
        await cluster.RunAsync("health");
        var plan = await cluster.RunAsync("service update batch_job --env-add A=b --dry-run", ExitCode.Error);
        Assert.Contains("internal error", plan.Error, StringComparison.Ordinal);
        await cluster.RunAsync("service update batch_job --env-add A=b", ExitCode.DeploymentFailed);
        cluster.AcceptCrashes<ArgumentOutOfRangeException>();

        await cluster.RunAsync(repair);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(40));

        Assert.Equal(containers, cluster.RunningContainers("batch_job").Count);
        Assert.Equal(["reconcile_failed batch", "over reconcile_failed batch"], alerts.Keys);
    }
}
