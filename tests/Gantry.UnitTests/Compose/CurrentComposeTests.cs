using Gantry.Compose;
using Gantry.Model.Services;
using Gantry.Testing.Compose;

namespace Gantry.UnitTests.Compose;

/// <summary>What Docker Compose 5 and the tools around Swarm accept.</summary>
public sealed class CurrentComposeTests
{
    [Fact]
    public void Two_networks_with_one_name_are_joined_once_with_the_aliases_of_both()
    {
        var stack = ComposeText
            .Read(
                """
                services: {web: {image: a, networks: {a: {aliases: [x]}, b: {aliases: [y], ipv4_address: 10.9.0.5}}}}
                networks: {a: {external: true, name: shared}, b: {external: true, name: shared}}
                """
            )
            .AssertAccepted();

        var joined = Assert.Single(
            ComposeText.Read(ComposeFileWriter.Write(stack, ComposeOutputFormat.Yaml)).Service().Container.Networks
        );

        Assert.Equal(
            ("shared", "x y", "10.9.0.5"),
            (joined.Network, string.Join(' ', joined.Aliases), joined.Ipv4Address)
        );
    }

    [Fact]
    public void The_refresh_interval_applies_only_with_its_policy()
    {
        Assert.Equal(
            TimeSpan.FromDays(3),
            ComposeText.Web("pull_refresh_after: 3d\npull_policy: refresh").Service().Container.PullAfter
        );
        Assert.Equal("no_effect", Assert.Single(ComposeText.Web("pull_refresh_after: 3d").Problems()).Code);
    }

    [Theory]
    [InlineData("", "/var/run/docker.sock")]
    [InlineData("volumes: ['/run/other.sock:/var/run/docker.sock']", "/run/other.sock")]
    public void The_API_socket_is_mounted_unless_the_service_mounts_another(string lines, string source) =>
        Assert.Equal(
            source,
            Assert.Single(ComposeText.Web($"use_api_socket: true\n{lines}").Service().Container.Mounts).Source
        );

    [Theory]
    [InlineData("0 * * * *", "0 * * * *", null)]
    [InlineData("0 30 3 * * *", "30 3 * * *", null)]
    [InlineData("@every 15m", "*/15 * * * *", null)]
    [InlineData("CRON_TZ=Europe/Berlin @daily", "@daily", "Europe/Berlin")]
    public void Cronjob_labels_make_a_scheduled_job(string label, string schedule, string? zone)
    {
        var job = ReadCronJob(label, replicas: 0).Service();

        Assert.Equal((ServiceMode.ReplicatedJob, 1), (job.Mode, job.Replicas));
        Assert.Equal(
            (schedule, zone, CronOverlapPolicy.Forbid),
            (job.Cron!.Schedule, job.Cron.TimeZone, job.Cron.Overlap)
        );
    }

    [Theory]
    [InlineData("*/10 * * * * *")]
    [InlineData("@every 7m")]
    public void A_cronjob_schedule_that_crontab_cannot_express_is_refused_by_name(string label) =>
        Assert.Contains(
            "swarm.cronjob.schedule",
            Assert.Single(ReadCronJob(label, replicas: 0).Problems()).Message,
            StringComparison.Ordinal
        );

    [Fact]
    public void Cronjob_labels_do_not_stop_a_service_that_runs_all_the_time()
    {
        var result = ReadCronJob("@daily", replicas: 2);

        Assert.Equal(
            (ServiceMode.Replicated, "no_effect"),
            (result.Service().Mode, Assert.Single(result.Problems()).Code)
        );
    }

    private static ComposeReadResult ReadCronJob(string schedule, int replicas) =>
        ComposeText.Web(
            $"""
            deploy:
              replicas: {replicas}
              labels: [swarm.cronjob.enable=true, 'swarm.cronjob.schedule={schedule}', swarm.cronjob.skip-running=true]
            """
        );
}
