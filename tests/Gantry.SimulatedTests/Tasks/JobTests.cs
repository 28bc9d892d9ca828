using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Model.Jobs;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing.Engine;

namespace Gantry.SimulatedTests.Tasks;

/// <summary>Jobs and their schedules.</summary>
public sealed class JobTests
{
    [Fact]
    public async Task A_failed_task_is_retried_and_a_run_fails_at_its_retry_limit_or_deadline()
    {
        const string Compose = """
            services:
              flaky: {image: flaky, x-gantry: {job: {retries: 2}}}
              hopeless: {image: 'sim:exit-3', x-gantry: {job: {retries: 1, backoff: 3s}}}
              endless: {image: 'sim:runs', x-gantry: {job: {deadline: 2s}}}
            """;
        await using var cluster = await TestCluster.StartAsync();
        var starts = 0;
        cluster.AddImage("flaky", _ => new SimulatedImage
        {
            RunsFor = TimeSpan.Zero,
            ExitCode = ++starts == 3 ? 0 : 1,
            Output = starts == 3 ? ["done"] : [],
        });

        await cluster.DeployAsync("jobs", Compose, exitCode: ExitCode.DeploymentFailed);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(60));

        var (endless, hopeless, flaky) = (
            await GetRunAsync(cluster, "endless"),
            await GetRunAsync(cluster, "hopeless"),
            await GetRunAsync(cluster, "flaky")
        );
        Assert.Equal((JobRunState.Failed, 0), (endless.State, endless.Failed));
        Assert.Contains("deadline of 2 s", endless.Reason, StringComparison.Ordinal);
        Assert.Equal((JobRunState.Failed, 2), (hopeless.State, hopeless.Failed));
        Assert.Contains("code 3", hopeless.Reason, StringComparison.Ordinal);
        Assert.Equal((JobRunState.Succeeded, 2), (flaky.State, flaky.Failed));
        Assert.Equal("done\n", (await cluster.RunAsync("job logs jobs_flaky --no-prefix")).Out);
        Assert.Empty(cluster.RunningContainers());
    }

    [Fact]
    public async Task A_job_respects_its_task_count_and_its_concurrency()
    {
        const string Compose = """
            services:
              at-once: {image: 'sim:exit-0-after-1s', deploy: {mode: replicated-job, replicas: 2}}
              in-turn: {image: 'sim:exit-0-after-1s', x-gantry: {job: {completions: 3, parallelism: 1}}}
            """;
        await using var cluster = await TestCluster.StartAsync();
        cluster.Stepped += () => Assert.InRange(cluster.RunningContainers("jobs_in-turn").Count, 0, 1);

        await cluster.DeployAsync("jobs", Compose);

        JobRun[] runs = [await GetRunAsync(cluster, "at-once"), await GetRunAsync(cluster, "in-turn")];
        Assert.Equal([(2, 2, 0), (3, 3, 0)], runs.Select(run => (run.Wanted, run.Succeeded, run.Failed)));
    }

    [Fact]
    public async Task A_schedule_is_triggered_suspended_and_resumed_by_hand_and_keeps_as_many_runs_as_its_file_says()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync(
            "jobs",
            "services: {tick: {image: 'sim:exit-0', x-gantry: {cron: {schedule: '@yearly', timezone: Asia/Tokyo, history: 1}}}}"
        );
        Assert.Empty(await cluster.ListAsync<JobRun>("job history jobs_tick"));

        await cluster.RunAsync("cron trigger jobs_tick");
        await cluster.RunAsync("cron trigger jobs_tick");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));

        Assert.Equal(2, (await GetRunAsync(cluster, "tick")).Number);
        Assert.Single(cluster["one"].Engine.ListContainers());
        var next = Assert.Single(await cluster.ListAsync<JobItem>("cron ls")).NextRun;
        Assert.Equal((1, 1, 0, TimeSpan.FromHours(9)), (next?.Month, next?.Day, next?.Hour, next?.Offset));
        await cluster.RunAsync("cron suspend jobs_tick");
        Assert.True(await cluster.ListAsync<JobItem>("cron ls") is [{ IsSuspended: true, NextRun: null }]);
        await cluster.RunAsync("cron resume jobs_tick");
        Assert.Equal(next, Assert.Single(await cluster.ListAsync<JobItem>("cron ls")).NextRun);
    }

    [Fact]
    public async Task A_missed_run_is_caught_up_skipped_or_replaces_an_earlier_run_and_jitter_is_as_announced()
    {
        const string Compose = """
            services:
              late: {image: 'sim:exit-0', x-gantry: {cron: {schedule: '0 12 * * *'}}}
              never: {image: 'sim:exit-0', x-gantry: {cron: {schedule: '0 12 * * *', missed: skip}}}
              spread: {image: 'sim:exit-0', x-gantry: {cron: {schedule: '0 20 * * *', jitter: 12h}}}
              endless: {image: 'sim:runs', x-gantry: {cron: {schedule: '0 12 * * *', overlap: replace}}}
            """;
        await using var cluster = await TestCluster.StartAsync();

        // At 10:00, the jitter of the evening before is over.
        await cluster.SkipAsync(TimeSpan.FromHours(10));
        await cluster.DeployAsync("jobs", Compose);
        var announced = (await cluster.ListAsync<JobItem>("cron ls"))
            .Single(job => job.Name == "spread")
            .NextRun!.Value;
        await cluster.RunAsync("cron trigger jobs_endless --detach");
        await cluster.AdvanceUntilAsync(() => cluster.RunningContainers() is [_]);
        var byHand = cluster.ListContainerIds()[0];

        await cluster["one"].StopAsync();
        await cluster.SkipAsync(announced - cluster["one"].Clock.GetUtcNow() - TimeSpan.FromSeconds(5));
        await cluster["one"].StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        Assert.Equal(JobRunState.Succeeded, (await GetRunAsync(cluster, "late")).State);
        Assert.Equal(JobRunState.Skipped, (await GetRunAsync(cluster, "never")).State);
        Assert.Equal(JobRunState.Cancelled, (await cluster.ListAsync<JobRun>("job history jobs_endless"))[0].State);
        Assert.NotEqual(byHand, Assert.Single(cluster.ListContainerIds()));
        var spread = await GetRunAsync(cluster, "spread");
        Assert.NotEqual(announced, spread.ScheduledFor);
        Assert.InRange(spread.CreatedAt, announced, announced.AddSeconds(1));
    }

    [Fact]
    public async Task A_job_is_run_again_read_listed_and_cancelled_by_hand()
    {
        const string Compose = """
            services:
              report: {image: report, deploy: {mode: global-job}}
              endless: {image: 'sim:runs', x-gantry: {cron: {schedule: '@yearly'}}}
            """;
        await using var cluster = await TestCluster.StartAsync();
        var starts = 0;
        cluster.AddImage("report", _ => new SimulatedImage { RunsFor = TimeSpan.Zero, Output = [$"run {++starts}"] });
        await cluster.DeployAsync("jobs", Compose);

        await cluster.RunAsync("job run jobs_report");

        Assert.Equal(
            [(1, JobTrigger.Deploy, JobRunState.Succeeded), (2, JobTrigger.Manual, JobRunState.Succeeded)],
            (await cluster.ListAsync<JobRun>("job history jobs_report")).Select(r => (r.Number, r.Trigger, r.State))
        );
        Assert.Equal("run 1\n", (await cluster.RunAsync("job logs jobs_report --no-prefix --run 1")).Out);
        Assert.Equal("run 2\n", (await cluster.RunAsync("job logs jobs_report --no-prefix")).Out);

        await cluster.RunAsync("job run --detach jobs_endless");
        await cluster.AdvanceUntilAsync(() => cluster.RunningContainers() is [_]);
        await cluster.RunAsync("job cancel jobs_endless");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(3));

        Assert.Empty(cluster.RunningContainers());
        Assert.Equal(
            [("endless", "cancelled"), ("report", "succeeded")],
            (await cluster.ListAsync<JobItem>("job ls --stack jobs")).Select(job => (job.Name, job.State))
        );
        await cluster.RunAsync("job cancel jobs_endless", ExitCode.Error);
    }

    private static async Task<JobRun> GetRunAsync(TestCluster cluster, string job) =>
        Assert.Single(await cluster.ListAsync<JobRun>($"job history jobs_{job}"));
}
