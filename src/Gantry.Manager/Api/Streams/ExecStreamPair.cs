using System.Buffers;
using System.Net.WebSockets;
using System.Text.Json;
using Gantry.Manager.Api.Views;
using Gantry.Manager.Control;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Tasks;
using Gantry.Model.Wire;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Api.Streams;

/// <summary>The two ends of one exec session: input from the client, output from the worker.</summary>
internal sealed class ExecStreamPair(WebSocket socket, Stream worker)
{
    private const int MostMessageBytes = 1 << 20;
    private const int ChunkBytes = 16 << 10;

    /// <summary>Returns when the client has disconnected, or has sent something that is not of the protocol.</summary>
    /// <param name="starting">Awaited before the worker learns of the command. Returns why it must not run, or null.</param>
    public async Task InAsync(Func<ExecRequest, Task<string?>> starting, CancellationToken ct)
    {
        var message = new ArrayBufferWriter<byte>(ChunkBytes);
        try
        {
            while (true)
            {
                message.ResetWrittenCount();
                var type = await ReceiveAsync(message, ct);
                if (type == WebSocketMessageType.Close)
                    return;
                if (message.WrittenCount == 0)
                    continue;
                if (type == WebSocketMessageType.Text && CommandIn(message.WrittenSpan) is { } start && await starting(start) is { } refusal)
                {
                    await SendErrorAsync(refusal, ct);
                    continue;
                }

                var frame = type == WebSocketMessageType.Text
                    ? new ExecFrame(ExecChannel.Control, message.WrittenMemory)
                    : new ExecFrame(ExecChannel.Stdin, message.WrittenMemory[1..]);
                if (type == WebSocketMessageType.Text || message.WrittenSpan[0] == (byte)ExecChannel.Stdin)
                    await frame.WriteToAsync(worker, ct);
            }
        }
        catch (Exception ended) when (ended is WebSocketException or JsonException)
        {
            // The client disconnected without closing the WebSocket, or is no client of ours.
        }
    }

    private static ExecRequest? CommandIn(ReadOnlySpan<byte> message) =>
        JsonSerializer.Deserialize(message, ApiJsonContext.Default.ExecControlMessage) is { Start: { } start and not { Attach: true, Command.Count: 0 } } ? start : null;

    private Task SendErrorAsync(string error, CancellationToken ct) =>
        socket.SendAsync(JsonSerializer.SerializeToUtf8Bytes(new ExecControlMessage(Error: error), ApiJsonContext.Default.ExecControlMessage), WebSocketMessageType.Text, endOfMessage: true, ct);

    private async Task<WebSocketMessageType> ReceiveAsync(ArrayBufferWriter<byte> message, CancellationToken ct)
    {
        while (true)
        {
            var part = await socket.ReceiveAsync(message.GetMemory(ChunkBytes), ct);
            message.Advance(part.Count);
            if (part.MessageType == WebSocketMessageType.Close || part.EndOfMessage)
                return part.MessageType;
            if (message.WrittenCount > MostMessageBytes)
                throw new WebSocketException(WebSocketError.InvalidMessageType, $"Message larger than {MostMessageBytes} bytes.");
        }
    }

    /// <summary>Returns when the command has ended, after sending its exit code or why there is none.</summary>
    public async Task OutAsync(CancellationToken ct)
    {
        var isEnded = false;
        while (!isEnded && await NextAsync(ct) is { } frame)
        {
            if (frame.Channel == ExecChannel.Control)
            {
                await socket.SendAsync(frame.Payload, WebSocketMessageType.Text, endOfMessage: true, ct);
                isEnded = JsonSerializer.Deserialize(frame.Payload.Span, ApiJsonContext.Default.ExecControlMessage) is { ExitCode: not null } or { Error: not null };
                continue;
            }

            var bytes = new byte[frame.Payload.Length + 1];
            bytes[0] = (byte)frame.Channel;
            frame.Payload.CopyTo(bytes.AsMemory(1));
            await socket.SendAsync(bytes, WebSocketMessageType.Binary, endOfMessage: true, ct);
        }

        if (!isEnded)
            await SendErrorAsync("The connection to the worker was lost before the command finished; it may still be running.", ct);
    }

    private async Task<ExecFrame?> NextAsync(CancellationToken ct)
    {
        try
        {
            return await ExecFrame.ReadFromAsync(worker, ct);
        }
        catch (Exception broken) when (broken is IOException or WorkerConnectionException)
        {
            return null;
        }
    }

    public async Task CloseAsync(CancellationToken ct)
    {
        try
        {
            if (socket.State is WebSocketState.Open or WebSocketState.CloseReceived)
                await socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, ct);
        }
        catch (WebSocketException)
        {
            // The client has already received everything.
        }
    }
}

/// <summary>Forwards the streams of an exec session between a WebSocket and the worker that runs the command.</summary>
internal sealed class ExecBridge(ControlApiDependencies api)
{
    public const string Protocol = "gantry.exec.v1";

    private const int LongestProgram = 100;

    private static readonly TimeSpan Goodbye = TimeSpan.FromSeconds(2);

    public async Task RunAsync(HttpContext http, CancellationToken ct)
    {
        var task = Runnable(http);
        if (!http.WebSockets.IsWebSocketRequest)
            throw ApiProblemFactory.InvalidRequest($"Commands in containers need a WebSocket with sub-protocol {Protocol}: send an upgrade request, or use 'gantry exec'.");
        if (!http.WebSockets.WebSocketRequestedProtocols.Contains(Protocol))
            throw ApiProblemFactory.InvalidRequest($"The WebSocket must request sub-protocol {Protocol}.");

        await using var worker = await api.Streams.OpenAsync(task.NodeId!.Value, id => new WorkerStreamRequest(id, WorkerStreamType.Exec, task.Id), ct);
        using var socket = await http.WebSockets.AcceptWebSocketAsync(Protocol);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var line = new ExecStreamPair(socket, worker);
        var typing = line.InAsync(start => AdmitAsync(http, task, start, ct), ending.Token);
        var showing = line.OutAsync(ending.Token);
        try
        {
            // The session ends when the client disconnects, but not when it only closes stdin.
            await Task.WhenAny(showing, typing);
            if (typing.IsCompletedSuccessfully && !showing.IsCompleted)
                return;
            await showing;
            await line.CloseAsync(ending.Token);

            // Cancelling the read aborts the connection, and the last data sent would be lost: wait for the client to
            // close first.
            await Task.WhenAny(typing, Task.Delay(Goodbye, api.Time, ending.Token));
        }
        finally
        {
            await ending.CancelAsync();
            await worker.DisposeAsync();
            await typing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await showing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await EndOpenAsync(task, http);
        }
    }

    private async Task<string?> AdmitAsync(HttpContext http, ServiceTask task, ExecRequest start, CancellationToken ct)
    {
        if (start.User is { Length: > 0 } user && http.Caller.RefuseUse(StackHostPrivilegeDetector.OfUser(api.Store.Current, "--user", user)) is { } forbidden)
        {
            // For DeniedRequestRecorder: it is too late for status 403.
            http.Features.Set(forbidden);
            return forbidden.Reason;
        }

        await RecordAsync(task, start, http.Caller.Actor, ct);
        return null;
    }

    // Only the program: its arguments may be passwords, and viewers read events.
    private async Task RecordAsync(ServiceTask task, ExecRequest start, Actor actor, CancellationToken ct)
    {
        var program = start.Command is [{ } first, ..] ? $"'{string.Concat(first.TakeWhile(c => !char.IsWhiteSpace(c) && !char.IsControl(c)).Take(LongestProgram))}'" : "a command";
        var name = TaskItemMapper.NameOf(api.Store.Current, task);
        var begun = new ClusterEvent(api.Time.GetUtcNow(), EventType.TaskExec, $"{actor} started {program} in {name}.") { Stack = task.Stack, Service = task.Service, TaskId = task.Id, NodeId = task.NodeId, Actor = actor.Name, Address = actor.Address };
        try
        {
            await api.Store.UpdateAsync(tx => tx.AddEvent(begun), ct);
        }
        catch (Exception unsaved) when (unsaved is StoreUnavailableException or StoreConflictException)
        {
            // Whoever has to free a full disk may need the command for it.
        }
    }

    // Nobody else ends a container of 'gantry run -it' whose client was killed or lost its connection.
    private async Task EndOpenAsync(ServiceTask task, HttpContext http)
    {
        if (api.Store.Current.Find(task.ServiceId) is { } service && OneOffCommandOperation.IsOpen(service))
            await api.Commands.Jobs.CancelAsync(task.ServiceId, number: null, ServiceEtagPrecondition.None, http.Caller.Actor, dryRun: false, CancellationToken.None);
    }

    private ServiceTask Runnable(HttpContext http)
    {
        var state = api.Store.Current;
        var task = state.TaskNamed(http.RouteText("task"));
        if (state.FindRevision(task.ServiceId, task.Revision) is { } revision)
            ApiProblemFactory.ThrowIf(http.Caller.RefuseUse(StackHostPrivilegeDetector.Of(state, task.Stack, task.Service, revision.Container)));
        return task is { NodeId: not null, State: TaskState.Running } || (task.State == TaskState.Ready && state.Find(task.ServiceId) is { AwaitsClient: true })
            ? task
            : throw ApiProblemFactory.Refused($"Cannot run a command in {TaskItemMapper.NameOf(state, task)}, because it is {task.StateWord}, not running. Run 'gantry explain' to see why.");
    }
}
