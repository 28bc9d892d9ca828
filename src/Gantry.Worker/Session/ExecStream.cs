using System.Text;
using System.Text.Json;
using Gantry.Model.Api;
using Gantry.Wire;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Docker.Wire;
using Gantry.Worker.Tasks;
using Gantry.Worker.Volumes;

namespace Gantry.Worker.Session;

/// <summary>
/// Runs a command in a running container over a stream: stdin frames in, stdout and stderr frames out, then the exit
/// code.
/// </summary>
internal sealed class ExecStream(IEngine engine, VolumeArchiver archiver, NodeTaskReconciler tasks, TimeProvider time)
{
    // A shell's exit codes for a command that cannot be started, and for one that does not exist.
    private const int CannotInvoke = 126;
    private const int NoSuchCommand = 127;

    private static readonly TimeSpan StartPollInterval = TimeSpan.FromMilliseconds(10);

    // The engine prints this instead of the command's output. Until 28.0 the exit code was always 126, whatever the
    // reason.
    private static ReadOnlySpan<byte> RefusalStart => "OCI runtime exec failed"u8;

    // Ctrl-U and Ctrl-D: a shell drops what was typed, and ends.
    private static readonly byte[] EndOfTerminalInput = [0x15, 0x04];

    public async Task RunAsync(NodeCommand.Exec command, Stream stream, CancellationToken ct)
    {
        var first = await ExecFrame.ReadFromAsync(stream, ct);
        if (
            first is not { Channel: ExecChannel.Control }
            || ParseControlMessage(first.Value).Start is not { } execRequest
        )
        {
            await SendControlMessageAsync(
                stream,
                new ExecControlMessage(Error: "The first message of an exec stream must contain the start request."),
                ct
            );
            return;
        }

        try
        {
            await RunAsync(command, execRequest, stream, ct);
        }
        catch (EngineException ex) when (ex.IsConflict)
        {
            await SendControlMessageAsync(
                stream,
                new ExecControlMessage(
                    Error: $"The container is stopped or paused. To see why: gantry explain {command.TaskId}"
                ),
                ct
            );
        }
        catch (EngineException ex)
        {
            // An exit code exists only for a command that could not be run, not for a missing container or an engine
            // that is down.
            var isCommand = ex is { Failure: EngineFailureReason.Refused, IsNotFound: false };
            await SendControlMessageAsync(
                stream,
                isCommand ? ToErrorMessage(ex.Message) : new ExecControlMessage(Error: ex.Message),
                ct
            );
        }
    }

    private async Task RunAsync(NodeCommand.Exec command, ExecRequest execRequest, Stream stream, CancellationToken ct)
    {
        if (tasks.Find(command.TaskId) is not { Container.Id: { } container } runner)
            await SendControlMessageAsync(
                stream,
                new ExecControlMessage(Error: "The task no longer has a container on this node."),
                ct
            );
        else
            await (
                execRequest.Attach
                    ? AttachAsync(runner, container, execRequest, stream, ct)
                    : ExecAsync(container, execRequest, stream, ct)
            );
    }

    // The engine's log is unsuitable: it replaces bytes that are not UTF-8, and drops output that exceeds its file
    // limits.
    private async Task AttachAsync(
        TaskRunner runner,
        string container,
        ExecRequest request,
        Stream stream,
        CancellationToken ct
    )
    {
        await using var session = await engine.Execs.AttachAsync(container, runner.Wanted.Container.Tty, ct);
        if (!runner.TryRelease())
        {
            await SendControlMessageAsync(
                stream,
                new ExecControlMessage(
                    Error: "The container started before this client attached to it. Read its output with 'gantry logs'."
                ),
                ct
            );
            return;
        }

        var process = new ProcessLink(session, request, async (columns, rows, token) =>
        {
            // The engine refuses to resize a container that it has not started yet.
            while (runner.Container is { Phase: ContainerPhase.Created })
                await Task.Delay(StartPollInterval, time, token);
            await engine.Execs.ResizeAttachedAsync(container, columns, rows, token);
        });
        await RelayAsync(process, stream, RelayOutputAsync, ct);

        async Task<ExecControlMessage> RelayOutputAsync(CancellationToken token)
        {
            // A cancelled read closes the connection, and the command would take a part of its input for all of it. So
            // a command that has lost its client is stopped first.
            using var readCts = new CancellationTokenSource();
            var copying = CopyOutputAsync(session, stream, readCts.Token);
            try
            {
                await copying.WaitAsync(token);
                return new ExecControlMessage(ExitCode: 0);
            }
            catch when (request.Stdin)
            {
                var grace = runner.Wanted.Container.EffectiveStopGracePeriod;
                await engine.Containers.StopAsync(container, grace, CancellationToken.None);
                throw;
            }
            finally
            {
                await readCts.CancelAsync();
                await copying.ConfigureAwait(
                    ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
                );
            }
        }
    }

    private static async Task CopyOutputAsync(ExecProcessConnection session, Stream stream, CancellationToken ct)
    {
        await foreach (var output in session.ReadOutputAsync(ct))
            await ToFrame(output.Source, output.Bytes).WriteToAsync(stream, ct);
    }

    private static ExecFrame ToFrame(OutputStreamType source, ReadOnlyMemory<byte> bytes) =>
        new(source == OutputStreamType.StandardError ? ExecChannel.Stderr : ExecChannel.Stdout, bytes);

    private async Task ExecAsync(string container, ExecRequest request, Stream stream, CancellationToken ct)
    {
        var exec = await archiver.Pauser.CreateExecAsync(container, ToEngineRequest(request), ct);
        if (request.Detach)
        {
            await engine.Execs.StartDetachedAsync(exec, request.Tty, ct);
            await SendControlMessageAsync(stream, new ExecControlMessage(ExitCode: 0), ct);
            return;
        }

        await using var session = await engine.Execs.StartAsync(exec, request.Tty, ct);
        var process = new ProcessLink(session, request, (columns, rows, token) =>
            engine.Execs.ResizeAsync(exec, columns, rows, token)
        );
        await RelayAsync(
            process,
            stream,
            async token =>
            {
                var rejection = "";
                await foreach (var output in session.ReadOutputAsync(token))
                {
                    if (output.Bytes.Span.StartsWith(RefusalStart))
                        rejection = Encoding.UTF8.GetString(output.Bytes.Span).Trim();
                    else
                        await ToFrame(output.Source, output.Bytes).WriteToAsync(stream, token);
                }

                return rejection.Length > 0
                    ? ToErrorMessage(rejection)
                    : new ExecControlMessage(
                        ExitCode: (await engine.Execs.InspectAsync(exec, token)).ExitCode ?? CannotInvoke
                    );
            },
            ct
        );
    }

    /// <param name="relayOutput">Returns the last message when the output has ended.</param>
    private static async Task RelayAsync(
        ProcessLink process,
        Stream stream,
        Func<CancellationToken, Task<ExecControlMessage>> relayOutput,
        CancellationToken ct
    )
    {
        using var endedCts = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var input = RelayInputAsync(process, stream, endedCts.CancelAsync, endedCts.Token);
        try
        {
            await SendControlMessageAsync(stream, await relayOutput(endedCts.Token), ct);
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            // The client has disconnected. As with docker, the command continues without it.
        }
        finally
        {
            await endedCts.CancelAsync();
            await input.ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
            );
        }
    }

    // The end of this stream means that the client disconnected; the end of its input is sent as a message.
    private static async Task RelayInputAsync(
        ProcessLink process,
        Stream stream,
        Func<Task> leave,
        CancellationToken ct
    )
    {
        try
        {
            if (process.Request is { Tty: true, Rows: > 0, Columns: > 0 } first)
                await ResizeAsync(process, first.Columns, first.Rows, ct);
            while (await ExecFrame.ReadFromAsync(stream, ct) is { } frame)
            {
                if (frame.Channel == ExecChannel.Stdin)
                {
                    await WriteAsync(process.Session, frame.Payload, ct);
                    continue;
                }

                var control = ParseControlMessage(frame);
                if (control is { Rows: { } rows, Columns: { } columns })
                    await ResizeAsync(process, columns, rows, ct);
                if (control.StdinEnded && !process.Request.Tty)
                    process.Session.CloseInput();
            }
        }
        finally
        {
            // The engine keeps the terminal of an exec open, so its shell would wait for ever.
            if (process.Request is { Tty: true, Stdin: true, Attach: false } && !ct.IsCancellationRequested)
                await WriteAsync(process.Session, EndOfTerminalInput, ct);
            await leave();
        }
    }

    private static ExecControlMessage ToErrorMessage(string message)
    {
        var isMissing =
            message.Contains("executable file not found", StringComparison.Ordinal)
            || message.Contains("no such file or directory", StringComparison.Ordinal);
        return new ExecControlMessage(Error: message, ExitCode: isMissing ? NoSuchCommand : CannotInvoke);
    }

    private static async Task ResizeAsync(ProcessLink process, int columns, int rows, CancellationToken ct)
    {
        try
        {
            await process.Resize(columns, rows, ct);
        }
        catch (EngineException)
        {
            // The command has ended and has no terminal size any more. Its output and exit code still count.
        }
    }

    private static async Task WriteAsync(
        ExecProcessConnection session,
        ReadOnlyMemory<byte> bytes,
        CancellationToken ct
    )
    {
        try
        {
            await session.WriteAsync(bytes, ct);
        }
        catch (EngineException)
        {
            // The command has closed its input or ended; its output and exit code still count.
        }
    }

    private static CreateExecRequest ToEngineRequest(ExecRequest request) =>
        new(request.Command)
        {
            Tty = request.Tty,
            AttachStdin = request.Stdin && !request.Detach,
            AttachStdout = !request.Detach,
            AttachStderr = !request.Detach,
            User = request.User,
            WorkingDir = request.WorkingDir,
            Env = request.Environment,
        };

    private static ExecControlMessage ParseControlMessage(ExecFrame frame) =>
        JsonSerializer.Deserialize(frame.Payload.Span, ApiJsonContext.Default.ExecControlMessage)
        ?? new ExecControlMessage();

    private static ValueTask SendControlMessageAsync(Stream stream, ExecControlMessage control, CancellationToken ct) =>
        new ExecFrame(
            ExecChannel.Control,
            JsonSerializer.SerializeToUtf8Bytes(control, ApiJsonContext.Default.ExecControlMessage)
        ).WriteToAsync(stream, ct);

    /// <summary>An exec, or the container's own process.</summary>
    /// <param name="Resize">Takes the columns and the rows of its terminal.</param>
    private sealed record ProcessLink(
        ExecProcessConnection Session,
        ExecRequest Request,
        Func<int, int, CancellationToken, Task> Resize
    );
}
