using Gantry.ClusterTests.Testing;
using Gantry.DockerTests.Testing;
using Gantry.Model.Jobs;

namespace Gantry.ClusterTests.Operations;

/// <summary>Tests schedules missed while the server was off, by shifting its clock.</summary>
public sealed class MissedScheduleTests(LocalEngine engine)
{
    private const string Compose = """
        services:
          late:
            image: busybox:1.36
            command: "true"
            x-gantry: {cron: {schedule: '0 12 * * *'}}
          never:
            image: busybox:1.36
            command: "true"
            x-gantry: {cron: {schedule: '0 12 * * *', missed: skip}}
          spread:
            image: busybox:1.36
            command: "true"
            x-gantry: {cron: {schedule: '0 0 * * *', jitter: 12h}}
          endless:
            image: busybox:1.36
            command: sleep infinity
            stop_signal: SIGKILL
            x-gantry: {cron: {schedule: '0 12 * * *', overlap: replace}}
        """;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_missed_run_is_caught_up_skipped_or_replaces_an_earlier_run_and_jitter_is_as_announced()
    {
        await using var server = await ServerProcess.StartAsync(engine, Ct);
        await server.WaitForLocalNodeAsync(Ct);
        var stack = RandomStack.CreateName("night");
        await server.DeployAndWaitAsync(stack, Compose, Ct);
        var announced = (await server.Api.JobAsync($"{stack}_spread", Ct)).NextRun!.Value;
        Assert.NotEqual(TimeSpan.Zero, announced.TimeOfDay);
        (
            await new GantryCommand(server.Folder).RunAsync(
                Ct,
                "--host",
                $"unix://{server.SocketPath}",
                "cron",
                "trigger",
                $"{stack}_endless",
                "--detach"
            )
        ).Expect(0);
        await server.WaitUntilAsync(
            async token => await server.Cluster.GetRunningAsync(stack, token) is [_],
            Eventually.WaitTimeout,
            "a run by hand is under way",
            Ct
        );
        var byHand = Assert.Single(await server.Cluster.GetRunningAsync(stack, Ct));
        await server.TerminateAsync(Ct);

        // A day later: by then it has been noon, whatever the time is now.
        var due = announced.AddDays(1);
        server.ClockAhead = due - TimeProvider.System.GetUtcNow() - TimeSpan.FromSeconds(5);
        await server.StartAgainAsync(Ct);

        Assert.Equal(JobRunState.Succeeded, (await RunAsync("late")).State);
        Assert.Equal(JobRunState.Skipped, (await RunAsync("never")).State);
        Assert.Equal(JobRunState.Cancelled, (await RunAsync("endless")).State);
        await server.WaitUntilAsync(
            async token =>
                (await server.Cluster.GetRunningAsync(stack, token))
                    .Where(c => c.Slot.Contains("endless", StringComparison.Ordinal))
                    .ToList()
                    is [var scheduled]
                && scheduled.Id != byHand.Id,
            Eventually.WaitTimeout,
            "the run of the schedule has replaced the one by hand",
            Ct
        );
        var spread = await RunAsync("spread", r => r.ScheduledFor == new DateTimeOffset(due.Date, TimeSpan.Zero));
        Assert.True(spread.CreatedAt >= due, "The run does not start before the announced time.");

        async Task<JobRun> RunAsync(string service, Func<JobRun, bool>? which = null) =>
            (
                await Eventually.FindAsync(
                    async token =>
                        (await server.Api.GetRunsAsync($"{stack}_{service}", token)).FirstOrDefault(r =>
                            r.HasFinished && which?.Invoke(r) is not false
                        ),
                    Eventually.WaitTimeout,
                    () => server.FormatDiagnosticsAsync($"a run of {service} has finished"),
                    Ct
                )
            ).Found;
    }
}
