using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Events;
using Gantry.Model.Tasks;
using Gantry.Store;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Apps.Tasks;

/// <summary>Admits and audits the requests that reach into a container: for a command, a port or files.</summary>
internal sealed class ContainerAccess(StateStore store, TimeProvider time)
{
    /// <param name="action">Completes "Cannot … TASK".</param>
    /// <exception cref="ApiProblemException">The caller may not use the container, it does not run, or the request is no such WebSocket.</exception>
    public void Check(HttpContext http, ServiceTask task, string protocol, string action)
    {
        var state = store.Current;
        if (state.FindRevision(task.ServiceId, task.Revision) is { } revision)
            ApiProblemFactory.ThrowIfForbidden(
                http.Caller.CheckPrivilegedUse(
                    StackHostPrivilegeDetector.Detect(state, task.Stack, task.Service, revision.Container)
                )
            );
        var awaitsClient = task.State == TaskState.Ready && state.Find(task.ServiceId) is { AwaitsClient: true };
        if (task is not { NodeId: not null, State: TaskState.Running } && !awaitsClient)
            throw ApiProblemFactory.CreateRefused(
                $"Cannot {action} {TaskSlotQueries.GetName(state, task)}, because it is {task.StateWord}, not running. Run 'gantry explain' to see why."
            );
        if (!http.WebSockets.IsWebSocketRequest)
            throw ApiProblemFactory.CreateInvalidRequest(
                $"This path needs a WebSocket with sub-protocol {protocol}: send an upgrade request, or use the command line."
            );
        if (!http.WebSockets.WebSocketRequestedProtocols.Contains(protocol))
            throw ApiProblemFactory.CreateInvalidRequest($"The WebSocket must request sub-protocol {protocol}.");
    }

    /// <param name="action">Completes "USER … TASK".</param>
    public async Task RecordAsync(ServiceTask task, Actor actor, string type, string action, CancellationToken ct)
    {
        var message = $"{actor} {action} {TaskSlotQueries.GetName(store.Current, task)}.";
        var begun = actor.CreateEvent(time.GetUtcNow(), type, message) with
        {
            Stack = task.Stack,
            Service = task.Service,
            TaskId = task.Id,
            NodeId = task.NodeId,
        };
        try
        {
            await store.UpdateAsync(tx => tx.AddEvent(begun), ct);
        }
        catch (Exception ex) when (ex is StoreUnavailableException or StoreConflictException)
        {
            // Go on anyway: a command may be needed to free a full disk.
        }
    }
}
