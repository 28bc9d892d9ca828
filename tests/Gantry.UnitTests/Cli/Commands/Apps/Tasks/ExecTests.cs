using System.Net.WebSockets;
using System.Text;
using System.Text.Json;
using Gantry.Model.Api;
using Gantry.Model.Tasks;
using Gantry.Testing.Cli;

namespace Gantry.UnitTests.Cli.Commands.Apps.Tasks;

public sealed class ExecTests
{
    private const string Call = "GET /v1/tasks/shop_web.1/exec";

    [Fact]
    public async Task A_WebSocket_upgrade_with_the_wrong_accept_key_is_refused()
    {
        await using var server = new ScriptedServer();
        server.Raw(
            Call,
            "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
                + "Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n\r\n"
        );

        var result = await new CliRun(server).RunAsync("exec", "shop_web.1", "ls");

        Assert.Contains("did not open", result.Error);
    }

    [Fact]
    public async Task Streams_and_exit_code_are_passed_on()
    {
        await using var server = new ScriptedServer();
        ExecRequest? execRequest = null;
        server.On(Call, (request, stream, ct) => ExecPeer.ServeAsync(
                request,
                stream,
                async socket =>
                {
                    execRequest = (await ControlAsync(socket, ct)).Start;
                    await SendAsync(socket, 1, "out\n", ct);
                    await SendAsync(socket, 2, "err\n", ct);
                    await ExecPeer.SendAsync(socket, new ExecControlMessage(ExitCode: 137), ct);
                },
                ct
            ));

        var result = await new CliRun(server) { IsTerminal = true }.RunAsync(
            "exec",
            "-u",
            "root",
            "-e",
            "A=1",
            "shop_web.1",
            "ls",
            "-la",
            "--help"
        );

        Assert.Equal((137, "out\n", "err\n"), (result.ExitCode, result.Out, result.Error));
        Assert.Equal(["ls", "-la", "--help"], execRequest!.Command);
        Assert.Equal(("root", true, true), (execRequest.User, execRequest.Tty, execRequest.Stdin));
    }

    [Theory]
    [InlineData("-i", true)]
    [InlineData("-T", true)]
    [InlineData("-T", false)]
    [InlineData("--user=root", false)]
    public async Task Input_is_forwarded_until_EOF_if_requested_or_redirected(string option, bool isTerminal)
    {
        await using var server = new ScriptedServer();
        server.On(Call, (request, stream, ct) => ExecPeer.ServeAsync(
                request,
                stream,
                async socket =>
                {
                    var hasInput = (await ControlAsync(socket, ct)).Start!.Stdin;
                    var input = "";
                    while (hasInput)
                    {
                        var (type, bytes) = await ReceiveAsync(socket, ct);
                        if (
                            type == WebSocketMessageType.Text
                            && JsonSerializer
                                .Deserialize<ExecControlMessage>(bytes, ApiJsonContext.Default.ExecControlMessage)!
                                .StdinEnded
                        )
                            break;
                        input += Encoding.UTF8.GetString(bytes[1..]);
                    }

                    await SendAsync(socket, 1, input.ToUpperInvariant(), ct);
                    await ExecPeer.SendAsync(socket, new ExecControlMessage(ExitCode: 0), ct);
                },
                ct
            ));

        var result = await new CliRun(server) { Input = "hello", IsTerminal = isTerminal }.RunAsync(
            "exec",
            option,
            "shop_web.1",
            "cat"
        );

        Assert.Equal((0, "HELLO"), (result.ExitCode, result.Out));
    }

    [Fact]
    public async Task Exec_on_a_service_picks_a_serving_task()
    {
        await using var server = new ScriptedServer();
        server
            .Json("GET /v1/services/web", Canned.Service(), ApiJsonContext.Default.ServiceItem)
            .Json(
                "GET /v1/tasks?service=ssssssssssssssss",
                Canned.List(
                    Canned.Task('a', 1, "failed", TaskState.Failed, TimeSpan.Zero),
                    Canned.Task('b', 2, "running", TaskState.Running, TimeSpan.Zero)
                ),
                ApiJsonContext.Default.ListResponseTaskItem
            )
            .On("GET /v1/tasks/bbbbbbbbbbbbbbbb/exec", (request, stream, ct) =>
                ExecPeer.ServeAsync(
                    request,
                    stream,
                    socket => ExecPeer.SendAsync(socket, new ExecControlMessage(ExitCode: 3), ct),
                    ct
                )
            );

        Assert.Equal(3, (await new CliRun(server).RunAsync("exec", "web", "true")).ExitCode);
    }

    [Theory]
    [InlineData(
        true,
        "error: The container was removed.\nhint: Check the state of the task with gantry ps, or run gantry explain to see what is wrong.\n"
    )]
    [InlineData(
        false,
        "error: The server closed the connection without an exit code.\nhint: The command may still be running in the container. To check, run ps there with another 'gantry exec'.\n"
    )]
    public async Task Exec_exits_with_125_if_no_exit_code_is_received(bool saysWhy, string error)
    {
        await using var server = new ScriptedServer();
        server.On(Call, (request, stream, ct) => ExecPeer.ServeAsync(
                request,
                stream,
                async socket =>
                {
                    _ = await ControlAsync(socket, ct);
                    if (saysWhy)
                        await ExecPeer.SendAsync(
                            socket,
                            new ExecControlMessage(Error: "The container was removed."),
                            ct
                        );
                },
                ct
            ));

        var result = await new CliRun(server).RunAsync("exec", "shop_web.1", "true");

        Assert.Equal((125, error), (result.ExitCode, result.Error));
    }

    [Theory]
    [InlineData(126, "-u")]
    [InlineData(127, "ls /bin")]
    public async Task A_command_that_cannot_start_is_reported_with_a_hint(int code, string hint)
    {
        await using var server = new ScriptedServer();
        server.On(Call, (request, stream, ct) =>
            ExecPeer.ServeAsync(
                request,
                stream,
                socket =>
                    ExecPeer.SendAsync(socket, new ExecControlMessage(ExitCode: code, Error: "It cannot be."), ct),
                ct
            )
        );

        var result = await new CliRun(server).RunAsync("exec", "shop_web.1", "nosuch");

        Assert.Equal(code, result.ExitCode);
        Assert.StartsWith("error: It cannot be.\nhint: ", result.Error);
        Assert.Contains(hint, result.Error);
    }

    [Theory]
    [InlineData("shop_web.1", 422, "refused")]
    [InlineData("shop_web.1", 503, "worker_unreachable")]
    [InlineData("web", 422, "refused")]
    public async Task Exec_uses_a_reserved_exit_code_when_no_command_can_be_run(string subject, int status, string code)
    {
        await using var server = new ScriptedServer();
        server
            .Problem(Call, status, code, "shop_web.1 is failed, not running.")
            .Json("GET /v1/services/web", Canned.Service(), ApiJsonContext.Default.ServiceItem)
            .Json(
                "GET /v1/tasks?service=ssssssssssssssss",
                Canned.List(Canned.Task('a', 1, "failed", TaskState.Failed, TimeSpan.Zero)),
                ApiJsonContext.Default.ListResponseTaskItem
            );

        var result = await new CliRun(server).RunAsync("exec", subject, "true");

        Assert.Equal(125, result.ExitCode);
        Assert.StartsWith("error: ", result.Error);
    }

    [Fact]
    public async Task The_tty_flag_requires_a_terminal_on_standard_input()
    {
        var result = await new CliRun().RunAsync("exec", "-it", "shop_web.1", "sh");

        Assert.Equal(
            (2, "error: -t needs a terminal, but standard input is not a terminal.\nhint: Remove -t.\n"),
            (result.ExitCode, result.Error)
        );
    }

    private static async Task<(WebSocketMessageType Type, byte[] Bytes)> ReceiveAsync(
        WebSocket socket,
        CancellationToken ct
    )
    {
        var buffer = new byte[64 * 1024];
        var part = await socket.ReceiveAsync(buffer.AsMemory(), ct);
        return (part.MessageType, buffer[..part.Count]);
    }

    private static async Task<ExecControlMessage> ControlAsync(WebSocket socket, CancellationToken ct) =>
        JsonSerializer.Deserialize((await ReceiveAsync(socket, ct)).Bytes, ApiJsonContext.Default.ExecControlMessage)!;

    private static Task SendAsync(WebSocket socket, byte stream, string text, CancellationToken ct) =>
        socket.SendAsync(
            (byte[])[stream, .. Encoding.UTF8.GetBytes(text)],
            WebSocketMessageType.Binary,
            endOfMessage: true,
            ct
        );
}
