using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Gantry.ClusterTests.Testing;
using Gantry.Model.Api;
using Gantry.Model.Jobs;

namespace Gantry.ClusterTests.Operations;

/// <summary>Jobs and their schedules with the command line, on a real engine.</summary>
public sealed class JobTests(SharedServer shared) : IClassFixture<SharedServer>, IAsyncLifetime
{
    // "flaky" records each start, and succeeds the third time.
    private const string Failing = """
        services:
          flaky:
            image: busybox:1.36
            command: [sh, -c, "echo start >>/data/starts; test $$(wc -l </data/starts) -eq 3 && cat /data/starts"]
            volumes: [data:/data]
            x-gantry: {job: {retries: 2}}
          hopeless:
            image: busybox:1.36
            command: sh -c "exit 3"
            x-gantry: {job: {retries: 1, backoff: 3s}}
          endless:
            image: busybox:1.36
            command: sleep infinity
            stop_signal: SIGKILL
            x-gantry: {job: {deadline: 2s}}
        volumes: {data: {}}
        """;

    private const string ByHand = """
        services:
          report:
            image: busybox:1.36
            command: [sh, -c, "echo report of $$HOSTNAME"]
            deploy: {mode: global-job}
          endless:
            image: busybox:1.36
            command: sleep infinity
            stop_signal: SIGKILL
            x-gantry: {cron: {schedule: '@yearly'}}
        """;

    // If two tasks of "in-turn" ran at once, one would find the other's folder.
    private const string Several = """
        services:
          at-once:
            image: busybox:1.36
            command: "true"
            deploy: {mode: replicated-job, replicas: 2}
          in-turn:
            image: busybox:1.36
            command: [sh, -c, "mkdir /data/busy && sleep 0.3 && rmdir /data/busy"]
            volumes: [data:/data]
            x-gantry: {job: {completions: 3, parallelism: 1}}
        volumes: {data: {}}
        """;

    private const string Scheduled = """
        services:
          tick:
            image: busybox:1.36
            command: "true"
            x-gantry: {cron: {schedule: '@yearly', timezone: Asia/Tokyo, history: 1}}
        """;

    private readonly DirectoryInfo _project = Directory.CreateTempSubdirectory("gt-jobs-");
    private readonly string _stack = RandomStack.CreateName("job");

    private ServerProcess Server => shared.Process;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await RunAsync("stack", "rm", _stack, "--volumes", "--yes");
        _project.Delete(recursive: true);
    }

    [Fact]
    public async Task A_failed_task_is_retried_and_a_run_fails_at_its_retry_limit_or_deadline()
    {
        (await DeployAsync(Failing)).Expect(4);

        var endless = await WaitForRunAsync("endless");
        Assert.Equal((JobRunState.Failed, 0), (endless.State, endless.Failed));
        Assert.Contains("deadline of 2 s", endless.Reason, StringComparison.Ordinal);
        await UntilNothingRunsAsync("endless");

        var hopeless = await WaitForRunAsync("hopeless");
        Assert.Equal((JobRunState.Failed, 2), (hopeless.State, hopeless.Failed));
        Assert.Contains("code 3", hopeless.Reason, StringComparison.Ordinal);

        var flaky = await WaitForRunAsync("flaky");
        Assert.Equal((JobRunState.Succeeded, 2), (flaky.State, flaky.Failed));
        Assert.Equal("start\nstart\nstart", await LogsAsync("flaky"));
    }

    [Fact]
    public async Task A_job_respects_its_configured_task_count_and_concurrency()
    {
        (await DeployAsync(Several)).Expect(0);

        JobRun[] runs = [await WaitForRunAsync("at-once"), await WaitForRunAsync("in-turn")];
        Assert.Equal([(2, 2, 0), (3, 3, 0)], runs.Select(r => (r.Wanted, r.Succeeded, r.Failed)));
    }

    [Fact]
    public async Task A_job_is_run_again_read_listed_and_cancelled_by_hand()
    {
        (await DeployAsync(ByHand)).Expect(0);
        (await RunAsync("job", "run", $"{_stack}_report")).Expect(0);

        Assert.Equal(
            [(1, JobTrigger.Deploy, JobRunState.Succeeded), (2, JobTrigger.Manual, JobRunState.Succeeded)],
            (await HistoryAsync("job", "report")).Select(r => (r.Number, r.Trigger, r.State))
        );
        var (first, last) = (await LogsAsync("report", "--run", "1"), await LogsAsync("report"));
        Assert.StartsWith("report of ", first, StringComparison.Ordinal);
        Assert.StartsWith("report of ", last, StringComparison.Ordinal);
        Assert.NotEqual(first, last);

        (await RunAsync("job", "run", "--detach", $"{_stack}_endless")).Expect(0);
        await Server.WaitUntilAsync(
            async token => await Server.Cluster.GetRunningAsync(_stack, token) is [_],
            Eventually.WaitTimeout,
            "the run has a container",
            Ct
        );
        (await RunAsync("job", "cancel", $"{_stack}_endless")).Expect(0);

        await UntilNothingRunsAsync("endless");
        Assert.Equal(
            [("endless", "cancelled"), ("report", "succeeded")],
            (await JobsAsync("job")).Select(j => (j.Name, j.State))
        );
        (await RunAsync("job", "cancel", $"{_stack}_endless")).Expect(1);
    }

    [Fact]
    public async Task A_schedule_is_triggered_suspended_and_resumed_by_hand_and_keeps_as_many_runs_as_its_file_says()
    {
        (await DeployAsync(Scheduled)).Expect(0);
        Assert.Empty(await HistoryAsync("cron", "tick"));

        (await RunAsync("cron", "trigger", $"{_stack}_tick")).Expect(0);
        (await RunAsync("cron", "trigger", $"{_stack}_tick")).Expect(0);
        await Server.WaitUntilAsync(
            async token =>
                (await HistoryAsync("cron", "tick")) is [{ Number: 2 }]
                && (await Server.Cluster.GetContainersAsync(token)).Count(c => c.Stack == _stack) == 1,
            Eventually.WaitTimeout,
            "only the last run is kept, with its container",
            Ct
        );

        var next = Assert.Single(await JobsAsync("cron")).NextRun;
        Assert.Equal((1, 1, 0, TimeSpan.FromHours(9)), (next?.Month, next?.Day, next?.Hour, next?.Offset));
        (await RunAsync("cron", "suspend", $"{_stack}_tick")).Expect(0);
        Assert.True(Assert.Single(await JobsAsync("cron")) is { IsSuspended: true, NextRun: null });
        (await RunAsync("cron", "resume", $"{_stack}_tick")).Expect(0);
        Assert.Equal(next, Assert.Single(await JobsAsync("cron")).NextRun);
    }

    private async Task<JobRun> WaitForRunAsync(string job) =>
        (
            await Eventually.FindAsync(
                async _ => (await HistoryAsync("job", job)).SingleOrDefault(r => r.HasFinished),
                Eventually.WaitTimeout,
                () => Server.FormatDiagnosticsAsync($"the run of {job} has finished"),
                Ct
            )
        ).Found;

    private Task<TimeSpan> UntilNothingRunsAsync(string job) =>
        Server.WaitUntilAsync(
            async token =>
                (await Server.Cluster.GetRunningAsync(_stack, token)).All(c =>
                    !c.Slot.Contains(job, StringComparison.Ordinal)
                ),
            Eventually.WaitTimeout,
            $"no container of {job} runs",
            Ct
        );

    private async Task<string> LogsAsync(string job, params string[] more) =>
        (await RunAsync(["job", "logs", $"{_stack}_{job}", "--no-prefix", .. more])).Expect(0).Output.Trim();

    /// <param name="command"><c>job</c> or <c>cron</c>; both have this subcommand.</param>
    private async Task<IReadOnlyList<JobRun>> HistoryAsync(string command, string job) =>
        await ListAsync(ApiJsonContext.Default.ListResponseJobRun, command, "history", $"{_stack}_{job}");

    private async Task<IReadOnlyList<JobItem>> JobsAsync(string command) =>
        await ListAsync(ApiJsonContext.Default.ListResponseJobItem, command, "ls", "--stack", _stack);

    private async Task<IReadOnlyList<T>> ListAsync<T>(JsonTypeInfo<ListResponse<T>> type, params string[] args) =>
        JsonSerializer.Deserialize((await RunAsync([.. args, "-o", "json"])).Expect(0).Output, type)!.Items;

    private async Task<CommandOutcome> DeployAsync(string compose)
    {
        await File.WriteAllTextAsync(Path.Combine(_project.FullName, "compose.yaml"), compose, Ct);
        return await RunAsync("deploy", _stack, "-f", "compose.yaml", "--yes");
    }

    private Task<CommandOutcome> RunAsync(params string[] args) =>
        new GantryCommand(_project.FullName).RunAsync(
            CancellationToken.None,
            ["--host", $"unix://{Server.SocketPath}", .. args]
        );
}
