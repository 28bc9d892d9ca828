using System.Net.WebSockets;
using System.Text.Json;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Tasks;
using Gantry.Testing.Cli;

namespace Gantry.UnitTests.Cli.Commands;

/// <summary>Tests the flags that are compatible with Docker's.</summary>
public sealed class DockerFlagTests
{
    private const string Exec = "GET /v1/tasks/shop_web.1/exec";

    [Theory]
    [InlineData("service ps web db", 0, "shop_db.1\nshop_web.1\n", "")]
    [InlineData("service ps web nosuch db", 12, "shop_db.1\nshop_web.1\n", "error: There is no service 'nosuch'.\n")]
    [InlineData(
        "service ps nosuch nobody",
        9,
        "",
        "error: There is no service 'nosuch'.\nerror: nobody: There is no service 'nosuch'.\n"
    )]
    [InlineData("service ps web db --filter service=web", 0, "shop_web.1\n", "")]
    public async Task Tasks_of_several_services_are_one_list(string line, int code, string names, string error)
    {
        await using var server = CreateServerWithServices();

        var result = await new CliRun(server).RunAsync([.. line.Split(' '), "-o", "name"]);

        Assert.Equal((code, names, error), (result.ExitCode, result.Out, result.Error));
    }

    [Fact]
    public async Task JSON_output_for_several_services_contains_only_their_tasks()
    {
        await using var server = CreateServerWithServices();

        var result = await new CliRun(server).RunAsync("service", "ps", "web", "db", "-o", "json");

        var items = JsonDocument.Parse(result.Out).RootElement.GetProperty("items").EnumerateArray();
        Assert.Equal(["shop_db.1", "shop_web.1"], items.Select(i => i.GetProperty("name").GetString()).Order());
    }

    [Theory]
    [InlineData("ps --no-resolve --format {{.Name}}:{{.Node}}", "ssssssssssssssss.1:nnnnnnnnnnnnnnnn\n")]
    [InlineData("ps --no-resolve --filter node=node-1 -o name", "ssssssssssssssss.1\n")]
    [InlineData("ps --no-resolve --filter node=nnnnnnnnnnnnnnnn -o name", "")]
    public async Task Without_resolving_services_and_nodes_are_shown_by_their_ids(string line, string expected)
    {
        await using var server = new ScriptedServer();
        server
            .Json(
                "GET /v1/tasks",
                Canned.List(Canned.Task('a', 1, "running", TaskState.Running, TimeSpan.Zero)),
                ApiJsonContext.Default.ListResponseTaskItem
            )
            .Json("GET /v1/nodes", Canned.List(Canned.Node("node-1")), ApiJsonContext.Default.ListResponseNodeItem);

        var result = await new CliRun(server).RunAsync(line.Split(' '));

        Assert.Equal((0, expected, ""), (result.ExitCode, result.Out, result.Error));
    }

    [Theory]
    [InlineData("node inspect self -o name", "GET /v1/nodes/nnnnnnnnnnnnnnnn")]
    [InlineData("node update self --availability drain", "POST /v1/nodes/nnnnnnnnnnnnnnnn/update")]
    [InlineData("ps --node self", "GET /v1/tasks?node=nnnnnnnnnnnnnnnn")]
    public async Task Self_is_the_node_that_answers(string line, string call)
    {
        await using var server = new ScriptedServer();
        var other = Canned.Node("w2") with { Id = NodeId.Parse("mmmmmmmmmmmmmmmm"), IsCurrent = false };
        server.Json(
            "GET /v1/nodes",
            Canned.List(other, Canned.Node("node-1")),
            ApiJsonContext.Default.ListResponseNodeItem
        );

        await new CliRun(server).RunAsync(line.Split(' '));

        Assert.Equal(call, server.Requests[^1].Call);
    }

    [Theory]
    [InlineData("exec -d shop_web.1 sleep 9", true)]
    [InlineData("exec --detach shop_web.1 sleep 9", true)]
    [InlineData("exec shop_web.1 sleep -d", false)]
    public async Task An_exec_can_be_detached(string line, bool isDetached)
    {
        await using var server = new ScriptedServer();
        var start = CaptureExecRequest(server);

        var result = await new CliRun(server).RunAsync(line.Split(' '));

        Assert.Equal((0, ""), (result.ExitCode, result.Error));
        Assert.Equal((isDetached, "sleep"), ((await start).Detach, (await start).Command[0]));
    }

    [Fact]
    public async Task Exec_variables_come_from_env_files_flags_and_the_shell()
    {
        await using var server = new ScriptedServer();
        var start = CaptureExecRequest(server);
        await File.WriteAllTextAsync(
            Path.Combine(server.Folder, "a.env"),
            "# first\nA=from file\n\n  B=\"quoted\"\nTOKEN\n",
            TestContext.Current.CancellationToken
        );
        var run = new CliRun(server) { ["TOKEN"] = "secret", ["C"] = "shell" };

        var result = await run.RunAsync("exec", "--env-file", "a.env", "-e", "A=line", "-e", "C", "shop_web.1", "env");

        Assert.Equal((0, ""), (result.ExitCode, result.Error));
        Assert.Equal(["A=line", "B=\"quoted\"", "TOKEN=secret", "C=shell"], (await start).Environment!);
    }

    [Theory]
    [InlineData("exec -d -i shop_web.1 cat", "error: -d cannot be used with -i.\nhint: Remove one of them.\n")]
    [InlineData(
        "exec -e NONE shop_web.1 env",
        "error: --env NONE: the variable is not set in this shell.\nhint: Use NONE=VALUE.\n"
    )]
    [InlineData(
        "ps --no-resolve --watch",
        "error: --watch cannot be used with --no-resolve.\nhint: Remove one of these options, or use -o json to see the service IDs.\n"
    )]
    [InlineData(
        "events -f type=task.failed",
        "error: Unknown argument 'type=task.failed' for 'gantry events'.\nhint: -f means --follow here. To filter, use --filter type=task.failed.\n"
    )]
    public async Task Invalid_arguments_are_refused_with_a_suggested_fix(string line, string error)
    {
        await using var server = new ScriptedServer();

        var result = await new CliRun(server).RunAsync(line.Split(' '));

        Assert.Equal((2, "", error), (result.ExitCode, result.Out, result.Error));
        Assert.Empty(server.Requests);
    }

    private static ScriptedServer CreateServerWithServices()
    {
        var (web, db, other) = (
            Canned.Task('a', 1, "running", TaskState.Running, TimeSpan.Zero),
            CreateTask('b', "db", 't'),
            CreateTask('c', "cache", 'v')
        );
        return new ScriptedServer()
            .Json(
                "GET /v1/tasks?previous=true",
                Canned.List(web, db, other),
                ApiJsonContext.Default.ListResponseTaskItem
            )
            .Json("GET /v1/services/web", Canned.Service(), ApiJsonContext.Default.ServiceItem)
            .Json(
                "GET /v1/services/db",
                Canned.Service("db") with
                {
                    Id = db.ServiceId,
                },
                ApiJsonContext.Default.ServiceItem
            )
            .Problem("GET /v1/services/nosuch", 404, "not_found", "There is no service 'nosuch'.")
            .Problem("GET /v1/services/nobody", 404, "not_found", "There is no service 'nosuch'.");

        static TaskItem CreateTask(char letter, string service, char serviceLetter) =>
            Canned.Task(letter, 1, "running", TaskState.Running, TimeSpan.Zero) with
            {
                Name = $"shop_{service}.1",
                Service = service,
                ServiceId = ServiceId.Parse(new string(serviceLetter, 16)),
            };
    }

    private static Task<ExecRequest> CaptureExecRequest(ScriptedServer server)
    {
        var started = new TaskCompletionSource<ExecRequest>();
        server.On(Exec, (request, stream, ct) => ExecPeer.ServeAsync(
                request,
                stream,
                async socket =>
                {
                    var buffer = new byte[16 * 1024];
                    var part = await socket.ReceiveAsync(buffer.AsMemory(), ct);
                    Assert.Equal(WebSocketMessageType.Text, part.MessageType);
                    started.SetResult(
                        JsonSerializer
                            .Deserialize<ExecControlMessage>(
                                (ReadOnlySpan<byte>)buffer.AsSpan(0, part.Count),
                                ApiJsonContext.Default.ExecControlMessage
                            )!
                            .Start!
                    );
                    await ExecPeer.SendAsync(socket, new ExecControlMessage(ExitCode: 0), ct);
                },
                ct
            ));
        return started.Task;
    }
}
