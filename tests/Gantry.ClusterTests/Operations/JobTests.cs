using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Gantry.Cli.Output;
using Gantry.ClusterTests.Testing;
using Gantry.Model.Api;
using Gantry.Model.Jobs;

namespace Gantry.ClusterTests.Operations;

/// <summary>Jobs with the command line, on a real engine.</summary>
[Trait(Area.Name, Area.Tasks)]
public sealed class JobTests(SharedServer shared) : IClassFixture<SharedServer>, IAsyncLifetime
{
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
    public async Task A_job_is_run_again_read_listed_and_cancelled_by_hand()
    {
        (await DeployAsync(ByHand)).ExpectSuccess();
        (await RunAsync("job", "run", $"{_stack}_report")).ExpectSuccess();

        Assert.Equal(
            [(1, JobTrigger.Deploy, JobRunState.Succeeded), (2, JobTrigger.Manual, JobRunState.Succeeded)],
            (await HistoryAsync("report")).Select(r => (r.Number, r.Trigger, r.State))
        );
        var (first, last) = (await LogsAsync("report", "--run", "1"), await LogsAsync("report"));
        Assert.StartsWith("report of ", first, StringComparison.Ordinal);
        Assert.StartsWith("report of ", last, StringComparison.Ordinal);
        Assert.NotEqual(first, last);

        (await RunAsync("job", "run", "--detach", $"{_stack}_endless")).ExpectSuccess();
        await Server.WaitUntilAsync(
            async token => await Server.Cluster.GetRunningAsync(_stack, token) is [_],
            Eventually.WaitTimeout,
            "the run has a container",
            Ct
        );
        (await RunAsync("job", "cancel", $"{_stack}_endless")).ExpectSuccess();

        await UntilNothingRunsAsync("endless");
        Assert.Equal(
            [("endless", "cancelled"), ("report", "succeeded")],
            (await JobsAsync()).Select(j => (j.Name, j.State))
        );
        (await RunAsync("job", "cancel", $"{_stack}_endless")).Expect(ExitCode.Error);
    }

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
        (await RunAsync(["job", "logs", $"{_stack}_{job}", "--no-prefix", .. more])).ExpectSuccess().Output.Trim();

    private async Task<IReadOnlyList<JobRun>> HistoryAsync(string job) =>
        await ListAsync(ApiJsonContext.Default.ListResponseJobRun, "job", "history", $"{_stack}_{job}");

    private async Task<IReadOnlyList<JobItem>> JobsAsync() =>
        await ListAsync(ApiJsonContext.Default.ListResponseJobItem, "job", "ls", "--stack", _stack);

    private async Task<IReadOnlyList<T>> ListAsync<T>(JsonTypeInfo<ListResponse<T>> type, params string[] args) =>
        JsonSerializer.Deserialize((await RunAsync([.. args, "-o", "json"])).ExpectSuccess().Output, type)!.Items;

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
