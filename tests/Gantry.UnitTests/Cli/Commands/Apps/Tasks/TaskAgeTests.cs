using Gantry.Model.Api;
using Gantry.Model.Tasks;
using Gantry.Testing.Cli;

namespace Gantry.UnitTests.Cli.Commands.Apps.Tasks;

public sealed class TaskAgeTests
{
    [Fact]
    public async Task Task_age_is_the_container_age_even_after_a_worker_restart()
    {
        await using var server = new ScriptedServer();
        var run = new CliRun(server);
        var now = run.Time.GetUtcNow();
        var task = Canned.Task('a', 1, "running", TaskState.Running, TimeSpan.Zero);
        task = task with { Observed = task.Observed with { At = now.AddSeconds(-2), StartedAt = now.AddMinutes(-7) } };
        server.Json("GET /v1/tasks", Canned.List(task), ApiJsonContext.Default.ListResponseTaskItem);

        var result = await run.RunAsync("ps");

        Assert.Contains("Running 7 minutes ago", result.Out + result.Error, StringComparison.Ordinal);
    }
}
