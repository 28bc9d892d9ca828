using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Tasks;

/// <summary>Scheduled jobs that stop doing their work without failing.</summary>
public sealed class StalledJobTests
{
    [Theory]
    [InlineData("allow")]
    [InlineData("replace")]
    public async Task A_job_that_fits_no_node_is_notified_and_runs_once_when_it_fits(string overlap)
    {
        await using var cluster = await TestCluster.StartAsync();
        await using var alerts = await AlertReceiver.StartAsync(cluster);
        await cluster.DeployAsync("ops", Compose("sim:exit-0", overlap));
        await cluster.RunAsync("node update one --availability pause");

        await PassHoursAsync(cluster, 4);
        Assert.Equal(["job_stalled ops_job Unschedulable"], await cluster.ListConditionsAsync());
        Assert.Contains("stalled", (await cluster.RunAsync("cron ls")).Out, StringComparison.Ordinal);
        await cluster.RunAsync("node update one --availability active");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(40));

        Assert.Single(cluster.History.DistinctBy(container => container.Id));
        Assert.Equal(["job_stalled ops_job", "over job_stalled ops_job"], alerts.Keys);
    }

    [Fact]
    public async Task A_run_that_can_never_start_does_not_hold_up_the_corrected_job()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("ops", Compose("sim:exit-0", "forbid", "mem_reservation: 900g"));
        await PassHoursAsync(cluster, 1);
        Assert.Empty(cluster.History);

        await cluster.DeployAsync("ops", Compose("sim:exit-0", "forbid"), "--detach");
        await PassHoursAsync(cluster, 1);

        Assert.Single(cluster.History.DistinctBy(container => container.Id));
        Assert.Empty(await cluster.ListConditionsAsync());
    }

    [Theory]
    [InlineData("forbid")]
    [InlineData("replace")]
    public async Task A_job_that_hangs_is_a_condition_after_three_lost_runs(string overlap)
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("ops", Compose("sim:runs", overlap));

        await PassHoursAsync(cluster, 3);
        Assert.Empty(await cluster.ListConditionsAsync());
        await PassHoursAsync(cluster, 1);
        Assert.Equal(["job_stalled ops_job Overdue"], await cluster.ListConditionsAsync());

        await cluster.RunAsync("job cancel ops_job");
        Assert.Empty(await cluster.ListConditionsAsync());
    }

    private static string Compose(string image, string overlap, string more = "") =>
        $$"""
            services:
              job:
                image: '{{image}}'
                x-gantry:
                  cron: {schedule: '30 * * * *', overlap: {{overlap}}, history: 1}
                {{more}}
            """;

    private static async Task PassHoursAsync(TestCluster cluster, int hours)
    {
        for (var hour = 0; hour < hours; hour++)
        {
            await cluster.SkipAsync(TimeSpan.FromHours(1));
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(25));
        }
    }
}
