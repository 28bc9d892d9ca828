using System.Text;
using System.Text.Json;
using Gantry.EngineTests.Testing;
using Gantry.Host.Streams;
using Gantry.Model.Api;
using Gantry.Testing.Docker;
using Gantry.Wire;
using Gantry.Worker.Session;

namespace Gantry.EngineTests.Session;

public sealed class ExecStreamTests(LocalEngine local) : IAsyncDisposable
{
    private readonly RealWorker _worker = new(local.Engine);

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Stdout_stderr_and_the_exit_code_are_returned()
    {
        var outcome = await ExecAsync(new ExecRequest(["sh", "-c", "echo good; echo bad >&2; exit 7"]), _ =>
            Task.CompletedTask
        );

        Assert.Equal(("good\n", "bad\n", 7), (outcome.Output, outcome.Errors, outcome.End.ExitCode));
    }

    [Fact]
    public async Task Input_EOF_is_delivered_and_output_continues()
    {
        var outcome = await ExecAsync(new ExecRequest(["sh", "-c", "cat; echo after"], Stdin: true), async client =>
        {
            await new ExecFrame(ExecChannel.Stdin, Encoding.UTF8.GetBytes("input\n")).WriteToAsync(client, Ct);
            await ControlAsync(client, new ExecControlMessage(StdinEnded: true));
        });

        Assert.Equal(("input\nafter\n", 0), (outcome.Output, outcome.End.ExitCode));
    }

    [Fact]
    public async Task A_terminal_has_the_size_that_was_asked_for_and_follows_a_resize()
    {
        var request = new ExecRequest(
            ["sh", "-c", "read a; stty size; read b; stty size"],
            Tty: true,
            Stdin: true,
            Rows: 33,
            Columns: 99
        );

        var outcome = await ExecAsync(request, async client =>
        {
            await new ExecFrame(ExecChannel.Stdin, "\n"u8.ToArray()).WriteToAsync(client, Ct);
            await ControlAsync(client, new ExecControlMessage(Rows: 40, Columns: 120));
            await new ExecFrame(ExecChannel.Stdin, "\n"u8.ToArray()).WriteToAsync(client, Ct);
        });

        Assert.Contains("40 120", outcome.Output);
        Assert.Equal(0, outcome.End.ExitCode);
    }

    [Fact]
    public async Task A_command_that_was_killed_exits_with_137()
    {
        var outcome = await ExecAsync(new ExecRequest(["sh", "-c", "kill -9 $$"]), _ => Task.CompletedTask);

        Assert.Equal(137, outcome.End.ExitCode);
    }

    [Theory]
    [InlineData("no-such-command", 127)]
    [InlineData("/no/such/command", 127)]
    [InlineData("/etc", 126)]
    public async Task A_command_that_cannot_start_returns_an_error(string command, int exitCode)
    {
        var outcome = await ExecAsync(new ExecRequest([command]), _ => Task.CompletedTask);

        Assert.Equal(("", "", exitCode), (outcome.Output, outcome.Errors, outcome.End.ExitCode));
        Assert.Contains(command, outcome.End.Error);
    }

    [Fact]
    public async Task A_detached_command_returns_immediately_and_keeps_running()
    {
        var task = await _worker.RunAsync("sleep 1000", Ct);

        var started = await ExecAsync(
            task,
            new ExecRequest(["sh", "-c", "mkfifo /tmp/started; cat /tmp/started > /tmp/read"], Detach: true),
            _ => Task.CompletedTask
        );
        var seen = await ExecAsync(
            task,
            new ExecRequest([
                "sh",
                "-c",
                "until test -p /tmp/started; do :; done; echo on > /tmp/started; until test -s /tmp/read; do :; done; cat /tmp/read",
            ]),
            _ => Task.CompletedTask
        );

        Assert.Equal(("", "", 0), (started.Output, started.Errors, started.End.ExitCode));
        Assert.Equal("on\n", seen.Output);
    }

    [Theory]
    [InlineData("no-such-command", 127)]
    [InlineData("/etc", 126)]
    public async Task A_detached_command_that_cannot_start_returns_an_error(string command, int exitCode)
    {
        var outcome = await ExecAsync(new ExecRequest([command], Detach: true), _ => Task.CompletedTask);

        Assert.Equal(exitCode, outcome.End.ExitCode);
        Assert.Contains(command, outcome.End.Error);
    }

    [Fact]
    public async Task An_exec_in_an_exited_container_returns_no_exit_code()
    {
        var task = await _worker.RunAsync("sleep 1000", Ct);
        await local.Engine.Containers.StopAsync(_worker.Tasks.Find(task.Id)!.Container!.Id, TimeSpan.Zero, Ct);

        var outcome = await ExecAsync(task, new ExecRequest(["true"]), _ => Task.CompletedTask);

        Assert.Null(outcome.End.ExitCode);
        Assert.Contains($"gantry explain {task.Id}", outcome.End.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_client_disconnect_ends_the_exec_stream()
    {
        var task = await _worker.RunAsync("sleep 1000", Ct);
        var (mine, client) = DuplexStream.CreatePair();
        var running = RunAsync(task, mine);
        await ControlAsync(
            client,
            new ExecControlMessage(Start: new ExecRequest(["sh", "-c", "echo up; cat"], Stdin: true))
        );
        Assert.Equal(ExecChannel.Stdout, (await ExecFrame.ReadFromAsync(client, Ct))?.Channel);

        await client.DisposeAsync();

        await running
            .WaitAsync(TimeSpan.FromSeconds(10), TimeProvider.System, Ct)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        Assert.True(running.IsCompleted);
    }

    [Fact]
    public async Task A_shell_ends_when_its_client_has_gone()
    {
        var task = await _worker.RunAsync("sleep 1000", Ct);
        var (mine, client) = DuplexStream.CreatePair();
        var running = RunAsync(task, mine);
        string[] shell = ["sh", "-c", "sh -i; touch /tmp/ended"];
        await ControlAsync(client, new ExecControlMessage(Start: new ExecRequest(shell, Tty: true, Stdin: true)));
        Assert.Equal(ExecChannel.Stdout, (await ExecFrame.ReadFromAsync(client, Ct))?.Channel);
        await new ExecFrame(ExecChannel.Stdin, "touch /tmp/unfinished"u8.ToArray()).WriteToAsync(client, Ct);

        await client.DisposeAsync();
        await running.ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
        );

        var wait = "for i in $(seq 300); do test -e /tmp/ended && break; sleep 0.1; done; ls /tmp";
        var files = await ExecAsync(task, new ExecRequest(["sh", "-c", wait]), _ => Task.CompletedTask);
        Assert.Equal("ended\n", files.Output);
    }

    public ValueTask DisposeAsync() => _worker.DisposeAsync();

    private static ValueTask ControlAsync(Stream client, ExecControlMessage control) =>
        new ExecFrame(
            ExecChannel.Control,
            JsonSerializer.SerializeToUtf8Bytes(control, ApiJsonContext.Default.ExecControlMessage)
        ).WriteToAsync(client, Ct);

    private async Task RunAsync(AssignedTask task, Stream stream)
    {
        await using (stream)
            await new ExecStream(
                _worker.Node.Engine,
                _worker.Node.VolumeContents,
                _worker.Tasks,
                TimeProvider.System
            ).RunAsync(new NodeCommand.Exec(task.Id), stream, Ct);
    }

    private async Task<(string Output, string Errors, ExecControlMessage End)> ExecAsync(
        ExecRequest request,
        Func<Stream, Task> talk
    ) => await ExecAsync(await _worker.RunAsync("sleep 1000", Ct), request, talk);

    private async Task<(string Output, string Errors, ExecControlMessage End)> ExecAsync(
        AssignedTask task,
        ExecRequest request,
        Func<Stream, Task> talk
    )
    {
        var (mine, client) = DuplexStream.CreatePair();
        var running = RunAsync(task, mine);
        await ControlAsync(client, new ExecControlMessage(Start: request));
        await talk(client);
        var (output, errors) = (new StringBuilder(), new StringBuilder());
        var end = new ExecControlMessage();
        while (await ExecFrame.ReadFromAsync(client, Ct) is { } frame)
        {
            if (frame.Channel == ExecChannel.Control)
                end = JsonSerializer.Deserialize(frame.Payload.Span, ApiJsonContext.Default.ExecControlMessage) ?? end;
            else
                (frame.Channel == ExecChannel.Stderr ? errors : output).Append(
                    Encoding.UTF8.GetString(frame.Payload.Span)
                );
        }

        await running.WaitAsync(TimeSpan.FromSeconds(10), TimeProvider.System, Ct);
        return (output.ToString(), errors.ToString(), end);
    }
}
