using System.Globalization;
using Gantry.ClusterTests.Testing;
using Gantry.DockerTests.Testing;
using Gantry.Model.Api;

namespace Gantry.ClusterTests.Faults;

/// <summary>Tests the stop signal, grace period and kill on every stop path, and the start order of services.</summary>
[Trait(Area.Name, Area.Tasks)]
public sealed class StoppingTests(SharedServer shared) : IClassFixture<SharedServer>
{
    private readonly ServerProcess _server = shared.Process;

    [Fact]
    public async Task A_container_that_stops_slowly_is_given_time_to_finish()
    {
        var ct = TestContext.Current.CancellationToken;
        var stack = RandomStack.CreateName("tidy");

        // The default grace period of 10 s would kill it.
        await _server.DeployAndWaitAsync(
            stack,
            Composes.Shell("trap 'sleep 12; exit 0' TERM; while true; do sleep 0.1; done", "stop_grace_period: 10m"),
            ct
        );

        var task = await StopAsync(stack, ct);

        Assert.Equal(0, task.Observed.ExitCode);
        Assert.Equal("shutdown", task.State);
    }

    [Fact]
    public async Task A_container_that_ignores_the_stop_signal_is_killed_when_its_grace_is_over()
    {
        var ct = TestContext.Current.CancellationToken;
        var stack = RandomStack.CreateName("deaf");
        await _server.DeployAndWaitAsync(
            stack,
            Composes.Shell("trap '' TERM; while true; do sleep 0.1; done", "stop_grace_period: 1s"),
            ct
        );

        var task = await StopAsync(stack, ct);

        Assert.Equal(137, task.Observed.ExitCode);
    }

    [Fact]
    public async Task Services_start_in_the_order_of_their_dependencies()
    {
        var ct = TestContext.Current.CancellationToken;
        var stack = RandomStack.CreateName("ordered");
        await _server.DeployAndWaitAsync(stack, Ordered, ct);

        var tasks = (await _server.Api.GetTasksAsync(stack, all: true, ct)).ToDictionary(t => t.Service);
        var started = tasks.ToDictionary(t => t.Key, t => t.Value.Observed.StartedAt!.Value);
        Assert.True(started["afterstart"] >= started["base"], "afterstart waits until base has started");
        Assert.True(
            started["afterhealth"] >= await GetReadyTimeAsync(stack, ct),
            "afterhealth waits until base is healthy"
        );
        Assert.True(started["afterjob"] >= tasks["job"].Observed.FinishedAt, "afterjob waits until job has completed");
        Assert.Equal("complete", tasks["job"].State);
    }

    [Fact]
    public async Task An_unsatisfiable_dependency_is_reported_and_its_dependents_do_not_start()
    {
        var ct = TestContext.Current.CancellationToken;
        var stack = RandomStack.CreateName("hopeless");
        const string Compose = """
            services:
              job:
                image: busybox:1.36
                command: ["false"]
                restart: "no"
              after:
                image: busybox:1.36
                command: [sleep, "3600"]
                depends_on: {job: {condition: service_completed_successfully}}
            """;

        var ended = await _server.DeployAndSeeAsync(stack, Compose, ct);

        Assert.Equal(Model.Deployments.DeploymentState.Failed, ended.State);
        Assert.Contains("code 1", ended.Reason, StringComparison.Ordinal);
        Assert.Empty(await _server.Cluster.GetRunningAsync(stack, ct));
        var after = (await _server.Api.GetServicesAsync(stack, ct)).Single(s => s.Name == "after");
        Assert.Contains("waiting for job to complete", after.Blocked, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_cycle_of_dependencies_is_refused_by_name()
    {
        var ct = TestContext.Current.CancellationToken;
        var stack = RandomStack.CreateName("cycle");
        const string Compose = """
            services:
              one: {image: "busybox:1.36", depends_on: [two]}
              two: {image: "busybox:1.36", depends_on: [one]}
            """;

        var result = await _server.Api.TryDeployAsync(stack, Compose, ct);

        Assert.Equal(422, (int)result.Status);
        Assert.Contains("one", ServerApi.Describe(result.Problem), StringComparison.Ordinal);
        Assert.Contains("two", ServerApi.Describe(result.Problem), StringComparison.Ordinal);
    }

    private const string Ordered = """
        services:
          afterjob:
            image: busybox:1.36
            command: [sleep, "3600"]
            stop_signal: SIGKILL
            depends_on: {job: {condition: service_completed_successfully}}
          afterhealth:
            image: busybox:1.36
            command: [sleep, "3600"]
            stop_signal: SIGKILL
            depends_on: {base: {condition: service_healthy}}
          afterstart:
            image: busybox:1.36
            command: [sleep, "3600"]
            stop_signal: SIGKILL
            depends_on: [base]
          job:
            image: busybox:1.36
            command: [sh, -c, "sleep 1"]
            restart: "no"
            depends_on: [base]
          base:
            image: busybox:1.36
            command: [sh, -c, "sleep 2; touch /ok; sleep 3600"]
            stop_signal: SIGKILL
            healthcheck: {test: [CMD, test, -f, /ok], interval: 1s, timeout: 30s, retries: 60}
        """;

    /// <summary>Returns when <c>base</c> created the file that its health check looks for.</summary>
    private async Task<DateTimeOffset> GetReadyTimeAsync(string stack, CancellationToken ct)
    {
        var container = (await _server.Cluster.GetRunningAsync(stack, ct)).Single(c => c.Slot == $"{stack}_base.1");
        var modified = await HostTool.RunAsync(ct, "docker", "exec", container.Id, "stat", "-c", "%y", "/ok");
        return DateTimeOffset.Parse(modified, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal);
    }

    private async Task<TaskItem> StopAsync(string stack, CancellationToken ct)
    {
        await _server.Api.ScaleAsync($"{stack}_main", 0, ct);
        return await _server.TaskAsync(stack, t => t.Observed.FinishedAt is not null, ct);
    }
}
