using Gantry.Client.Routes;
using Gantry.SystemTests.Testing;
using Gantry.Testing;

namespace Gantry.SystemTests.Tasks;

/// <summary>
/// <c>kill -9</c> of the server while a job runs: each completion has one run, and the job still ends.
/// </summary>
public sealed class JobKillTests(SharedServer shared) : IClassFixture<SharedServer>
{
    private readonly ServerProcess _server = shared.Process;

    [Theory]
    [InlineData("worker.after-start:2")]
    [InlineData("worker.before-report:4")]
    [InlineData("store.after-commit:6")]
    public async Task A_kill_between_start_and_report_runs_no_completion_twice(string failpoint)
    {
        var ct = TestContext.Current.CancellationToken;
        var stack = RandomStack.CreateName("job");
        var notes = Directory.CreateDirectory(Path.Combine(_server.Folder, stack));
        var compose = $$$"""
            services:
              count:
                image: busybox:1.36
                environment: {SLOT: "{{.Task.Slot}}"}
                command: ["sh", "-c", "echo $$SLOT >> /notes/ran; sleep 1"]
                volumes: ["{{{notes.FullName}}}:/notes"]
                x-gantry: {job: {completions: 3, parallelism: 2}}
            """;
        await _server.TerminateAsync(ct);
        _server.StartWithFailpoint(failpoint);
        await DeployUntilDeadAsync(stack, compose, ct);
        await _server.StartAgainAsync(ct);

        await _server.Api.DeployAsync(stack, compose, ct);
        await _server.WaitUntilAsync(
            async token =>
                (await _server.Api.GetTextAsync(JobApi.ListRuns.Bind($"{stack}_count"), token)).Contains(
                    "\"succeeded\":3",
                    StringComparison.Ordinal
                ),
            Eventually.WaitTimeout,
            "the job has completed",
            ct
        );

        Assert.Equal(
            ["1", "2", "3"],
            (await File.ReadAllLinesAsync(Path.Combine(notes.FullName, "ran"), ct)).Order(StringComparer.Ordinal)
        );
    }

    /// <summary>Thirty kills with <c>./dev test-long</c>, else five.</summary>
    [Fact]
    public async Task Kills_at_any_moment_neither_repeat_nor_lose_a_completion_or_a_scheduled_run()
    {
        const int Seed = 20;
        var ct = TestContext.Current.CancellationToken;
        var random = new Random(Seed);
        var kills = LongRun.IsEnabled ? 30 : 5;
        var completions = 2 * kills;
        var stack = RandomStack.CreateName("jobs");
        var notes = Directory.CreateDirectory(Path.Combine(_server.Folder, stack));
        await _server.Api.DeployAsync(
            stack,
            $$$"""
            services:
              count:
                image: busybox:1.36
                environment: {SLOT: "{{.Task.Slot}}"}
                command: ["sh", "-c", "sleep 0.5; echo $$SLOT >> /notes/count; sleep 0.5"]
                volumes: ["{{{notes.FullName}}}:/notes"]
                x-gantry: {job: {completions: {{{completions}}}, parallelism: 4}}
              tick:
                image: busybox:1.36
                command: ["sh", "-c", "echo tick >> /notes/tick; sleep 1"]
                volumes: ["{{{notes.FullName}}}:/notes"]
                x-gantry: {cron: {schedule: "* * * * *", history: 9}}
            """,
            ct
        );

        for (var kill = 0; kill < kills; kill++)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(random.Next(2_000)), TimeProvider.System, ct);
            await _server.KillAsync(ct);
            await _server.StartAgainAsync(ct);
        }

        await _server.WaitUntilAsync(
            async token =>
                await _server.Api.GetRunsAsync($"{stack}_count", token) is [{ HasFinished: true }]
                && (await _server.Api.GetRunsAsync($"{stack}_tick", token)).Any(r => r.HasFinished),
            TimeSpan.FromMinutes(3),
            "the job is done, and the schedule was due",
            ct
        );
        (
            await new GantryCommand(notes.FullName).RunAsync(
                ct,
                "--host",
                $"unix://{_server.SocketPath}",
                "cron",
                "suspend",
                $"{stack}_tick"
            )
        ).ExpectSuccess();
        await _server.WaitUntilAsync(
            async token => (await _server.Api.GetRunsAsync($"{stack}_tick", token)).All(r => r.HasFinished),
            Eventually.WaitTimeout,
            "no run is under way",
            ct
        );

        var counted = await File.ReadAllLinesAsync(Path.Combine(notes.FullName, "count"), ct);
        Assert.Equal(Enumerable.Range(1, completions), counted.Select(int.Parse).Order());
        var ticks = await _server.Api.GetRunsAsync($"{stack}_tick", ct);
        Assert.All(ticks, run => Assert.Equal((1, 0), (run.Succeeded, run.Failed)));
        Assert.Distinct(ticks.Select(run => run.ScheduledFor));
        Assert.Equal(ticks.Count, (await File.ReadAllLinesAsync(Path.Combine(notes.FullName, "tick"), ct)).Length);
    }

    // The same file again and again: an unchanged job must not run again either.
    private async Task DeployUntilDeadAsync(string stack, string compose, CancellationToken ct)
    {
        while (!_server.HasExited)
        {
            try
            {
                await _server.Api.TryDeployAsync(stack, compose, ct);
            }
            catch (HttpRequestException)
            {
                // It is starting, or has just died.
            }

            await Task.Delay(TimeSpan.FromMilliseconds(200), TimeProvider.System, ct);
        }
    }
}
