using System.Globalization;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Testing.Cli;
using Gantry.UnitTests.Manager.Transport;

namespace Gantry.UnitTests.Manager.Features.Apps.Deployments;

/// <summary>
/// Tests the warnings about updates that interrupt a service, and about schedules when the clocks change.
/// </summary>
public sealed class ReleaseAdviceTests
{
    [Theory]
    [InlineData("volumes: ['data:/data']", "writable volume shop_data")]
    [InlineData("ports: [{target: 80, published: 8080, mode: host}]", "host port")]
    [InlineData("networks: {lan: {ipv4_address: 10.74.1.3}}", "fixed address")]
    [InlineData("ports: ['8080:80']", null)]
    public async Task A_plan_says_when_the_only_task_stops_before_its_replacement_starts(string setting, string? reason)
    {
        await using var rig = await ApiRig.StartAsync();
        (await rig.DeployAsync("shop", Compose("web:1"))).EnsureSuccessStatusCode().Dispose();
        await rig.WhenInServiceAsync("shop", 1);

        using var response = await rig.DeployAsync("shop", Compose("web:2"), "?dryRun=true");

        var plan = await response
            .EnsureSuccessStatusCode()
            .Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
        Assert.Equal(
            reason is not null,
            plan.Contains("its old task stops before the new one starts", StringComparison.Ordinal)
        );
        Assert.Contains(reason ?? "", plan, StringComparison.Ordinal);

        string Compose(string image) =>
            $"services: {{web: {{image: '{image}', {setting}}}}}\nvolumes: {{data: {{}}}}\nnetworks: {{lan: {{ipam: {{config: [{{subnet: 10.74.1.0/24}}]}}}}}}";
    }

    [Fact]
    public async Task The_list_of_schedules_shows_the_runs_on_the_day_when_the_clocks_change()
    {
        await using var rig = await ApiRig.StartAsync();
        (
            await rig.DeployAsync(
                "shop",
                "services: {report: {image: a, x-gantry: {cron: {schedule: '30 2 * * *', timezone: Europe/Berlin}}}}"
            )
        )
            .EnsureSuccessStatusCode()
            .Dispose();
        await rig.WaitUntilAsync(state => state.Services.Any());
        var jobs = await rig.CallAsync(JobApi.List);
        var runs = Gantry
            .Model.Jobs.CronSchedule.FromPolicy(rig.Store.Current.Services.Single().Spec.Cron!)!
            .GetRunsAtClockChange(DateTimeOffset.Parse("2027-03-27T12:00:00Z", CultureInfo.InvariantCulture));
        await using var server = new ScriptedServer().Json(
            "GET /v1/jobs?scheduled=true",
            jobs with
            {
                Items = [jobs.Items.Single() with { ClockChangeRuns = runs }],
            },
            ApiJsonContext.Default.ListResponseJobItem
        );

        var listed = await new CliRun(server).RunAsync(["cron", "ls"]);

        Assert.Contains("(clocks change on 28 Mar: runs at 03:00)", listed.Out, StringComparison.Ordinal);
    }
}
