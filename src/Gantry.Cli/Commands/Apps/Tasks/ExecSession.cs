using System.Net.WebSockets;
using System.Text.Json;
using System.Threading.Channels;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Apps.Tasks;

/// <summary>
/// Runs a command in a container, connected to this process's standard streams, and returns its exit code.
/// </summary>
internal sealed class ExecSession(ApiClient api, CliEnvironment environment, ExecRequest request)
{
    private const int ChunkLength = 64 * 1024;
    private const string UnknownEnd =
        "The command may still be running in the container. To check, run ps there with another 'gantry exec'.";
    private const byte Stdin = 0;
    private const byte Stderr = 2;

    public async Task<int> RunAsync(string task, CancellationToken ct)
    {
        using var socket = await OpenAsync(task, ct);
        return await RelayAsync(socket, ct);
    }

    // Exit code 1 could be the command's own, so use another one if the command could not be started.
    private async Task<WebSocket> OpenAsync(string task, CancellationToken ct)
    {
        try
        {
            return await api.ConnectWebSocketAsync(TaskApi.Exec.Bind(task), TaskApi.ExecProtocol, ct);
        }
        catch (CliException ex) when (ex.ExitCode == ExitCode.Error)
        {
            throw ex.WithExitCode(ExitCode.ExecFailed);
        }
    }

    private async Task<int> RelayAsync(WebSocket socket, CancellationToken ct)
    {
        using var raw = request is { Tty: true, Stdin: true } ? Terminal.EnterRawMode(Terminal.StandardInput) : null;

        // A WebSocket accepts one message at a time, so one writer sends keys, terminal sizes and the end of input.
        var outgoing = Channel.CreateBounded<Message>(new BoundedChannelOptions(16) { SingleReader = true });
        await outgoing.Writer.WriteAsync(Message.FromControl(new ExecControlMessage(Start: request)), ct);
        using var resized = request.Tty ? Terminal.WatchSize(() => SendSize(outgoing.Writer), environment.Time) : null;

        using var stopCts = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var sending = SendAsync(socket, outgoing.Reader, stopCts.Token);
        var typing = request.Stdin ? ReadInputAsync(outgoing.Writer, stopCts.Token) : Task.CompletedTask;
        try
        {
            return await ReceiveAsync(socket, ct);
        }
        catch (WebSocketException ex)
        {
            throw new CliException(
                ExitCode.ExecFailed,
                $"Connection to the command lost: {ex.Message}",
                UnknownEnd,
                ex
            );
        }
        catch (OutputClosedException ex)
        {
            // Unlike a list that is cut short, the command may have failed or not be done.
            throw new CliException(
                ExitCode.ExecFailed,
                "The output was closed before the command ended, so its result is unknown.",
                "Write the output to a file, or read all of it.",
                ex
            );
        }
        finally
        {
            await stopCts.CancelAsync();
            await WaitIgnoringDisconnectAsync(sending);

            // A read from a terminal cannot be cancelled: it ends with the process, or with the next key.
            if (typing.IsCompleted)
                await WaitIgnoringDisconnectAsync(typing);
        }
    }

    private static void SendSize(ChannelWriter<Message> outgoing)
    {
        // If the channel is full, this size is lost; the next change of size sends another.
        if (Terminal.GetSize(Terminal.StandardOutput) is { } size)
            outgoing.TryWrite(Message.FromControl(new ExecControlMessage(Rows: size.Rows, Columns: size.Columns)));
    }

    private static async Task SendAsync(WebSocket socket, ChannelReader<Message> outgoing, CancellationToken ct)
    {
        await foreach (var message in outgoing.ReadAllAsync(ct))
            await socket.SendAsync(message.Bytes, message.Type, endOfMessage: true, ct);
    }

    private async Task ReadInputAsync(ChannelWriter<Message> outgoing, CancellationToken ct)
    {
        for (var isFirst = true; ; isFirst = false)
        {
            var chunk = GC.AllocateUninitializedArray<byte>(ChunkLength);
            chunk[0] = Stdin;
            var count = await ReadChunkAsync(chunk.AsMemory(1), isFirst, ct);
            if (count == 0)
                break;
            await outgoing.WriteAsync(new Message(chunk.AsMemory(0, count + 1), WebSocketMessageType.Binary), ct);
        }

        await outgoing.WriteAsync(Message.FromControl(new ExecControlMessage(StdinEnded: true)), ct);
    }

    private async Task<int> ReadChunkAsync(Memory<byte> chunk, bool isFirst, CancellationToken ct)
    {
        try
        {
            return await environment.In.ReadAsync(chunk, ct);
        }
        catch (IOException) when (isFirst)
        {
            // nohup leaves a standard input that cannot be read. The command gets an empty one.
            return 0;
        }
    }

    private async Task<int> ReceiveAsync(WebSocket socket, CancellationToken ct)
    {
        var buffer = new byte[ChunkLength];
        using var text = new MemoryStream();
        Stream? target = null;
        while (true)
        {
            var part = await socket.ReceiveAsync(buffer.AsMemory(), ct);
            if (part.MessageType == WebSocketMessageType.Close)
                throw new CliException(
                    ExitCode.ExecFailed,
                    "The server closed the connection without an exit code.",
                    UnknownEnd
                );
            if (part.MessageType == WebSocketMessageType.Text)
            {
                await text.WriteAsync(buffer.AsMemory(0, part.Count), ct);
                if (part.EndOfMessage && ParseExitCode(text) is { } code)
                    return code;
                continue;
            }

            // A message may arrive in parts; its first byte says which stream it belongs to.
            var from = target is null ? 1 : 0;
            if (part.Count > 0)
                target ??= buffer[0] == Stderr ? environment.ErrorBytes : environment.OutBytes;
            if (target is not null && part.Count > from)
            {
                await target.WriteAsync(buffer.AsMemory(from, part.Count - from), ct);
                await target.FlushAsync(ct);
            }

            if (part.EndOfMessage)
                target = null;
        }
    }

    private static int? ParseExitCode(MemoryStream text)
    {
        var control = JsonSerializer.Deserialize(text.ToArray(), ApiJsonContext.Default.ExecControlMessage);
        text.SetLength(0);
        return control?.Error is { } error
            ? throw new CliException(control.ExitCode ?? ExitCode.ExecFailed, error, GetHint(control.ExitCode))
            : control?.ExitCode;
    }

    private static string GetHint(int? exitCode) =>
        exitCode switch
        {
            ExitCode.ExecNotFound =>
                "Check that the command exists in the image, or use its full path. To find it, run: gantry exec … ls /bin /usr/bin",
            ExitCode.ExecCannotInvoke =>
                "Check that the user has permission to run the command (gantry exec … ls -l), or run it as another user with -u.",
            _ => "Check the state of the task with gantry ps, or run gantry explain to see what is wrong.",
        };

    private static async Task WaitIgnoringDisconnectAsync(Task task)
    {
        try
        {
            await task;
        }
        catch (Exception ex) when (ex is OperationCanceledException or WebSocketException or IOException)
        {
            // The command has ended, so the remaining input has no receiver.
        }
    }

    private readonly record struct Message(ReadOnlyMemory<byte> Bytes, WebSocketMessageType Type)
    {
        public static Message FromControl(ExecControlMessage control) =>
            new(
                JsonSerializer.SerializeToUtf8Bytes(control, ApiJsonContext.Default.ExecControlMessage),
                WebSocketMessageType.Text
            );
    }
}
