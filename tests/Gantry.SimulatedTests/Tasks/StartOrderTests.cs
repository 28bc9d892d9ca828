using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Tasks;

public sealed class StartOrderTests
{
    [Fact]
    public async Task Services_start_in_the_order_of_their_dependencies()
    {
        const string Compose = """
            services:
              afterjob: {image: 'sim:runs', depends_on: {job: {condition: service_completed_successfully}}}
              afterhealth: {image: 'sim:runs', depends_on: {base: {condition: service_healthy}}}
              job: {image: 'sim:exit-0-after-1s', restart: 'no', depends_on: [base]}
              base: {image: 'sim:pull-2s.healthy-after-10s', healthcheck: {test: check, interval: 1s, retries: 60}}
            """;
        await using var cluster = await TestCluster.StartAsync();

        await cluster.DeployAsync("shop", Compose);

        Assert.Equal(
            ["shop_base starts", "shop_job starts", "shop_job ends", "shop_afterjob starts", "shop_afterhealth starts"],
            cluster.History.Select(container => $"{container.Service} {(container.IsRunning ? "starts" : "ends")}")
        );
    }

    [Fact]
    public async Task A_service_does_not_start_after_its_job_has_failed()
    {
        const string Compose = """
            services:
              job: {image: 'sim:exit-1-after-1s', restart: 'no'}
              after: {image: 'sim:runs', depends_on: {job: {condition: service_completed_successfully}}}
            """;
        await using var cluster = await TestCluster.StartAsync();

        var failed = await cluster.DeployAsync("shop", Compose, exitCode: ExitCode.DeploymentFailed);

        Assert.Contains("code 1", failed.Error, StringComparison.Ordinal);
        Assert.DoesNotContain(cluster.History, container => container.Service == "shop_after");
        var after = await cluster.GetAsync<ServiceItem>("service inspect shop_after");
        Assert.Contains("waiting for job to complete", after.Blocked, StringComparison.Ordinal);
    }
}
