using System.Text.Json;
using Gantry.Model.Api;
using Gantry.Testing.Cli;

namespace Gantry.UnitTests.Cli.Commands.Usage;

public sealed class TopTests
{
    private static readonly TaskResourceUsage Known = new("shop_web.1", "m1", 0.25, 64L << 20, 0, 3);

    private static readonly NodeQueryFailure Away = new("m3", "Node m3 is unreachable.");

    [Fact]
    public async Task Nodes_that_do_not_answer_are_named_and_the_rest_is_shown()
    {
        await using var server = CreateServer([Known], Away, new NodeQueryFailure("m4", "Node m4 has no worker."));

        var result = await new CliRun(server).RunAsync("top", "-q");

        Assert.Equal(
            (
                12,
                "shop_web.1\n",
                "error: Cannot show the resource usage of the tasks on m3: Node m3 is unreachable.\nerror: Cannot show the resource usage of the tasks on m4: Node m4 has no worker.\n"
            ),
            (result.ExitCode, result.Out, result.Error)
        );
    }

    [Fact]
    public async Task JSON_output_includes_unresponsive_nodes()
    {
        await using var server = CreateServer([Known], Away);

        var result = await new CliRun(server).RunAsync("top", "-o", "json");

        Assert.Equal(
            (12, "error: Cannot show the resource usage of the tasks on m3: Node m3 is unreachable.\n"),
            (result.ExitCode, result.Error)
        );
        var list = JsonSerializer.Deserialize(result.Out, ApiJsonContext.Default.ListResponseTaskResourceUsage)!;
        Assert.Equal([Known], list.Items);
        Assert.Equal([Away], list.Missing!);
    }

    [Fact]
    public async Task Top_fails_if_no_usage_is_available()
    {
        await using var server = CreateServer([], Away);

        Assert.Equal(1, (await new CliRun(server).RunAsync("top")).ExitCode);
    }

    [Fact]
    public async Task No_missing_nodes_are_reported_when_all_respond()
    {
        await using var server = CreateServer([Known]);

        var result = await new CliRun(server).RunAsync("top", "-o", "json");

        Assert.Equal((0, ""), (result.ExitCode, result.Error));
        Assert.DoesNotContain("missing", result.Out, StringComparison.Ordinal);
    }

    private static ScriptedServer CreateServer(TaskResourceUsage[] usages, params NodeQueryFailure[] missing) =>
        new ScriptedServer().Json(
            "GET /v1/usage/tasks",
            new ListResponse<TaskResourceUsage>(usages, "1.7") { Missing = missing.Length > 0 ? missing : null },
            ApiJsonContext.Default.ListResponseTaskResourceUsage
        );
}
