using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Apps.Jobs;
using Gantry.Manager.NodeCalls;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Tasks;
using Gantry.Store;
using Gantry.Wire;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Apps.Tasks;

/// <summary>Forwards the streams of an exec session between a WebSocket and the worker that runs the command.</summary>
internal sealed class ExecBridge(
    StateStore store,
    NodeClient nodeClient,
    ContainerAccess access,
    TimeProvider time,
    JobOperations jobs
)
{
    private const int MaxProgramLength = 100;

    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(2);

    public async Task RunAsync(HttpContext http, CancellationToken ct)
    {
        var task = store.Current.ResolveTask(http.GetRouteText("task"));
        access.Check(http, task, TaskApi.ExecProtocol, "run a command in");
        await using var worker = await nodeClient.OpenAsync(task.NodeId!.Value, new NodeCommand.Exec(task.Id), ct);
        using var socket = await http.WebSockets.AcceptWebSocketAsync(TaskApi.ExecProtocol);
        using var stopCts = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var streams = new ExecStreamPair(socket, worker);
        var input = streams.RelayInputAsync(request => AdmitAsync(http, task, request, ct), stopCts.Token);
        var output = streams.RelayOutputAsync(stopCts.Token);
        var isAbandoned = true;
        try
        {
            // The session ends when the client disconnects, but not when it only closes stdin.
            await Task.WhenAny(output, input);
            if (input.IsCompletedSuccessfully && !output.IsCompleted)
                return;
            await output;
            isAbandoned = false;
            await streams.CloseAsync(stopCts.Token);

            // Cancelling the read aborts the connection, and the last data sent would be lost: wait for the client to
            // close first.
            await Task.WhenAny(input, Task.Delay(CloseTimeout, time, stopCts.Token));
        }
        finally
        {
            await stopCts.CancelAsync();
            await worker.DisposeAsync();
            await input.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await output.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (isAbandoned && streams.IsAttached)
                await EndInteractiveAsync(task, http);
        }
    }

    private async Task<string?> AdmitAsync(
        HttpContext http,
        ServiceTask task,
        ExecRequest request,
        CancellationToken ct
    )
    {
        if (
            request.User is { Length: > 0 } user
            && http.Caller.CheckPrivilegedUse(StackHostPrivilegeDetector.InspectUser(store.Current, "--user", user))
                is { } forbidden
        )
        {
            // Read by DeniedRequestRecorder, because it is too late to send status 403.
            http.Features.Set(forbidden);
            return forbidden.Reason;
        }

        await RecordAsync(task, request, http.Caller.Actor, ct);
        return null;
    }

    // Record only the program name, because the arguments may contain passwords and viewers can read events.
    private async Task RecordAsync(ServiceTask task, ExecRequest request, Actor actor, CancellationToken ct)
    {
        var program = request.Command is [{ } first, ..]
            ? $"'{string.Concat(first.TakeWhile(c => !char.IsWhiteSpace(c) && !char.IsControl(c)).Take(MaxProgramLength))}'"
            : "a command";
        await access.RecordAsync(task, actor, EventType.TaskExec, $"started {program} in", ct);
    }

    // Nothing else stops a 'gantry run -it' container whose client was killed or disconnected.
    private async Task EndInteractiveAsync(ServiceTask task, HttpContext http)
    {
        try
        {
            if (store.Current.Find(task.ServiceId) is { } service && OneOffCommandOperation.IsInteractive(service))
                await jobs.CancelAsync(
                    task.ServiceId,
                    number: null,
                    ServiceEtagPrecondition.None,
                    new RequestContext(http.Caller),
                    CancellationToken.None
                );
        }
        catch (ApiProblemException)
        {
            // The run has ended already.
        }
    }
}
