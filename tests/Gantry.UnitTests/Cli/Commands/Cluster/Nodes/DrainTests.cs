using System.Text.Json;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Testing.Cli;

namespace Gantry.UnitTests.Cli.Commands.Cluster.Nodes;

/// <summary><c>gantry node drain</c>, which waits.</summary>
public sealed class DrainTests
{
    private const string Update = "POST /v1/nodes/n1/update";
    private const string Plan = "GET /v1/nodes/n1/drain-plan";
    private const string Leaving = "GET /v1/nodes/nnnnnnnnnnnnnnnn/leaving";

    private static readonly DrainBlockingTask Web = new(
        TaskId.Parse("aaaaaaaaaaaaaaaa"),
        "shop_web.1",
        "running",
        IsGone: false,
        HasNoPlace: false,
        "it is stopping"
    );
    private static readonly DrainBlockingTask Data = new(
        TaskId.Parse("bbbbbbbbbbbbbbbb"),
        "shop_db.1",
        "pending",
        IsGone: true,
        HasNoPlace: true,
        "it has stopped, but its replacement cannot be scheduled: n2: full."
    );

    [Fact]
    public async Task Drain_shows_what_each_task_waits_for_until_the_node_is_empty()
    {
        await using var server = Server(
            [Data],
            List(1, Web),
            Change(2, Web.Id, Web with { Why = "still" }),
            Change(3, Web.Id, null),
            Change(4, Data.Id, Data)
        );

        var result = await new CliRun(server).RunAsync("node", "drain", "n1");

        Assert.Equal(
            (
                0,
                "shop_web.1: it is stopping\nshop_web.1: still\nn1 runs no tasks. Its volumes stay on it: see 'gantry volume ls'.\n"
            ),
            (result.ExitCode, result.Out)
        );
        Assert.Equal(
            "warning: shop_db.1: it has stopped, but its replacement cannot be scheduled: n2: full.\n",
            result.Error
        );
        Assert.Contains(
            "\"availability\":\"drain\"",
            server.Requests.Single(r => r.Call == Update).Body,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_quiet_drain_prints_only_the_id()
    {
        await using var server = Server([], List(1, Web), Change(2, Web.Id, null));

        var result = await new CliRun(server).RunAsync("node", "drain", "n1", "-q");

        Assert.Equal((0, "nnnnnnnnnnnnnnnn\n", ""), (result.ExitCode, result.Out, result.Error));
    }

    [Theory]
    [InlineData(false, 5)]
    [InlineData(true, 6)]
    public async Task On_timeout_drain_lists_the_remaining_tasks_with_reasons(bool hasNoPlace, int code)
    {
        await using var server = CreateServer();
        server
            .Json(Update, Canned.Node("n1"), ApiJsonContext.Default.NodeItem)
            .On(Leaving, (_, _, ct) => Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, ct))
            .Json(
                Leaving,
                Canned.List(Web with { HasNoPlace = hasNoPlace, Why = "its replacement has no place" }),
                ApiJsonContext.Default.ListResponseDrainBlockingTask
            );
        var run = new CliRun(server);

        var running = run.RunAsync("node", "drain", "n1", "--timeout", "90s");
        await WaitUntilAsync(() => server.Requests.Any(r => r.Call == Leaving));
        run.Time.Advance(TimeSpan.FromSeconds(91));
        var result = await running;

        Assert.Equal(code, result.ExitCode);
        Assert.Equal(
            """
            error: Timed out after 90s: n1 still has tasks. The drain continues in the background.
              shop_web.1: its replacement has no place
            hint: Follow it with: gantry node drain n1; cancel it with: gantry node uncordon n1

            """,
            result.Error
        );
    }

    [Theory]
    [InlineData("node drain n1 --detach", "n1 is draining.\n")]
    [InlineData("node drain n1 --dry-run", "n1 would be draining.\n")]
    public async Task Without_waiting_the_node_is_not_watched(string line, string expected)
    {
        await using var server = CreateServer();
        var drained = Canned.Node("n1") with { Availability = Gantry.Model.Nodes.NodeAvailability.Drain };
        server
            .Json(Update, drained, ApiJsonContext.Default.NodeItem)
            .Json($"{Update}?dryRun=true", drained, ApiJsonContext.Default.NodeItem);

        var result = await new CliRun(server).RunAsync(line.Split(' '));

        Assert.Equal((0, expected), (result.ExitCode, result.Out));
        Assert.Single(server.Requests, r => r.Call != Plan);
    }

    private static async Task WaitUntilAsync(Func<bool> isSo)
    {
        while (!isSo())
            await Task.Delay(TimeSpan.FromMilliseconds(2), TimeProvider.System, TestContext.Current.CancellationToken);
    }

    private static ScriptedServer CreateServer() =>
        new ScriptedServer().Json(Plan, new DrainPlan([], []), ApiJsonContext.Default.DrainPlan);

    private static ScriptedServer Server(DrainBlockingTask[] remaining, params string[] events) =>
        CreateServer()
            .Json(Update, Canned.Node("n1"), ApiJsonContext.Default.NodeItem)
            .Events(Leaving, events)
            .Json(Leaving, Canned.List(remaining), ApiJsonContext.Default.ListResponseDrainBlockingTask);

    private static string List(int number, params DrainBlockingTask[] tasks) =>
        $"event: list\nid: 1.{number}\ndata: {JsonSerializer.Serialize(new ListResponse<DrainBlockingTask>(tasks, $"1.{number}"), ApiJsonContext.Default.ListResponseDrainBlockingTask)}\n\n";

    private static string Change(int number, TaskId id, DrainBlockingTask? task)
    {
        var change = new WatchEvent<DrainBlockingTask>(
            task is null ? "removed" : "put",
            id.ToString(),
            $"1.{number}",
            task
        );
        return $"event: change\nid: 1.{number}\ndata: {JsonSerializer.Serialize(change, ApiJsonContext.Default.WatchEventDrainBlockingTask)}\n\n";
    }
}
