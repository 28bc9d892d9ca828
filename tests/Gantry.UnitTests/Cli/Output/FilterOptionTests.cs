using System.Text.Json;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Tasks;
using Gantry.Testing.Cli;

namespace Gantry.UnitTests.Cli.Output;

/// <summary>What <c>--filter key=value</c> lets through.</summary>
public sealed class FilterOptionTests
{
    private static readonly EventItem OfTask = new(
        "1.7",
        new ClusterEvent(Canned.Now, "task.failed", "shop_web.1: exit code 1")
        {
            Stack = "shop",
            Service = "web",
            TaskId = TaskId.Parse("gggggggggggggggg"),
            NodeId = Canned.Node("node-1").Id,
        }
    );

    [Theory]
    [InlineData("ps", "stack=shop", true)]
    [InlineData("ps", "stack=sho", false)]
    [InlineData("ps", "service=web", true)]
    [InlineData("ps", "service=shop_web", true)]
    [InlineData("ps", "service=we", false)]
    [InlineData("ps", "service=ssssssss", true)]
    [InlineData("ps", "id=aaaaaaaa", true)]
    [InlineData("ps", "id=aaaaaaaab", false)]
    [InlineData("ps", "name=op_web", true)]
    [InlineData("ps", "name=db", false)]
    [InlineData("ps", "state=RUNNING", true)]
    [InlineData("ps", "state=run", false)]
    [InlineData("ps", "node=node-", false)]
    [InlineData("service ls", "image=busybox:1.36", true)]
    [InlineData("service ls", "image=busybox", true)]
    [InlineData("service ls", "image=busy", false)]
    [InlineData("node ls", "label=zone", true)]
    [InlineData("node ls", "label=zone=north", true)]
    [InlineData("node ls", "label=zone=nor", false)]
    public async Task Ids_match_by_prefix_names_by_substring_and_other_fields_exactly(
        string command,
        string filter,
        bool isShown
    )
    {
        await using var server = new ScriptedServer();
        var node = Canned.Node("node-1") with { Labels = new Dictionary<string, string> { ["zone"] = "north" } };
        server
            .Json(
                "GET /v1/tasks",
                Canned.List(Canned.Task('a', 1, "running", TaskState.Running, TimeSpan.Zero)),
                ApiJsonContext.Default.ListResponseTaskItem
            )
            .Json("GET /v1/services", Canned.List(Canned.Service()), ApiJsonContext.Default.ListResponseServiceItem)
            .Json("GET /v1/nodes", Canned.List(node), ApiJsonContext.Default.ListResponseNodeItem);

        foreach (var option in (string[])["--filter", "-f"])
        {
            var result = await new CliRun(server).RunAsync([.. command.Split(' '), "-q", option, filter]);

            Assert.Equal((0, ""), (result.ExitCode, result.Error));
            Assert.Equal(isShown ? 1 : 0, result.Out.Count(c => c == '\n'));
        }
    }

    [Fact]
    public async Task An_unknown_filter_key_is_refused_with_the_list_of_valid_keys()
    {
        await using var server = new ScriptedServer();

        var result = await new CliRun(server).RunAsync("stack", "ls", "--filter", "colour=a");

        Assert.Equal(
            (2, "error: --filter colour: unknown key.\nhint: Valid keys: label, name, state.\n"),
            (result.ExitCode, result.Error)
        );
    }

    [Theory]
    [InlineData("node=node-1", "task.failed\n")]
    [InlineData("node=nnnnnnnn", "task.failed\n")]
    [InlineData("node=node", "")]
    [InlineData("task=shop_web.1", "task.failed\n")]
    [InlineData("task=gggggggg", "task.failed\n")]
    [InlineData("task=shop_web", "")]
    public async Task Events_are_found_by_the_names_of_their_nodes_and_tasks(string filter, string expected)
    {
        await using var server = new ScriptedServer()
            .Json("GET /v1/nodes", Canned.List(Canned.Node("node-1")), ApiJsonContext.Default.ListResponseNodeItem)
            .Json("GET /v1/tasks?all=true", Canned.List<TaskItem>(), ApiJsonContext.Default.ListResponseTaskItem);
        server.Json(
            "GET /v1/events?limit=10000",
            Canned.List(new EventItem("1.6", new ClusterEvent(Canned.Now, "stack.deployed", "It happened.")), OfTask),
            ApiJsonContext.Default.ListResponseEventItem
        );

        var result = await new CliRun(server).RunAsync("events", "--filter", filter, "--format", "{{.Type}}");

        Assert.Equal((0, expected, ""), (result.ExitCode, result.Out, result.Error));
    }

    [Fact]
    public async Task Followed_events_match_by_name_even_for_a_node_that_joined_later()
    {
        await using var server = new ScriptedServer()
            .Json("GET /v1/nodes", Canned.List<NodeItem>(), ApiJsonContext.Default.ListResponseNodeItem)
            .Json("GET /v1/nodes", Canned.List(Canned.Node("node-1")), ApiJsonContext.Default.ListResponseNodeItem)
            .Json("GET /v1/tasks?all=true", Canned.List<TaskItem>(), ApiJsonContext.Default.ListResponseTaskItem);
        server.Events(
            "GET /v1/events?limit=10000",
            "event: list\ndata: {\"items\":[],\"revision\":\"1.1\"}\n\n",
            $"event: change\nid: 1.8\ndata: {JsonSerializer.Serialize(new WatchEvent<EventItem>("put", "1.8", "1.8", OfTask), ApiJsonContext.Default.WatchEventEventItem)}\n\n"
        );

        var result = await new CliRun(server).RunAsync(
            "events",
            "--follow",
            "--filter",
            "node=node-1",
            "--format",
            "{{.Type}}"
        );

        Assert.Equal((0, "task.failed\n", ""), (result.ExitCode, result.Out, result.Error));
    }
}
