using Gantry.Manager.Changes;
using Gantry.Manager.NodeCalls;
using Gantry.Manager.Transport;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Volumes;
using Gantry.Store;
using Gantry.Wire;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Data.Volumes;

/// <summary>Passes the content of a volume between a client and the node that holds it.</summary>
internal sealed class VolumeBackupRelay(
    StateStore store,
    NodeClient nodeClient,
    TimeProvider time,
    VolumeCopyInspector volumeCopies
)
{
    public async Task BackUpAsync(HttpContext http, CancellationToken ct)
    {
        var volume = http.GetRouteText("volume");
        ApiProblemFactory.ThrowIfForbidden(
            http.Caller.CheckPrivilegedUse(StackHostPrivilegeDetector.InspectVolume(store.Current, volume))
        );
        var node = VolumeLocator.ToRead(store.Current, volume, http.GetQueryText("node"));
        var command = new NodeCommand.SendVolumes([volume], ReadMaxPause(http), MustBePlain(http, volume));
        await using var archives = await OpenArchivesAsync(node.Id, command, ct);
        http.Response.ContentType = "application/x-tar";
        if (archives.Warning is { } warning)
            http.Response.Headers[VolumeOperationResult.WarningHeader] = Uri.EscapeDataString(warning);
        try
        {
            await archives.ReadNextAsync(archive => archive.CopyToAsync(http.Response.Body, ct), ct);
        }
        catch (Exception ex) when (ex is NodeOperationException or ApiProblemException && http.Response.HasStarted)
        {
            // Aborted, not ended: the client sees that its copy is incomplete.
            http.Abort();
        }
    }

    /// <inheritdoc cref="VolumeArchiveReader.OpenAsync"/>
    private async Task<VolumeArchiveReader> OpenArchivesAsync(
        NodeId node,
        NodeCommand.SendVolumes command,
        CancellationToken ct
    )
    {
        var archives = await VolumeArchiveReader.OpenAsync(nodeClient, node, command, ct);
        try
        {
            if (archives.Warning is { } warning)
            {
                var message =
                    $"Backing up {string.Join(", ", command.Names)} on node {store.Current.GetNodeName(node)}. {warning}";
                var paused = new ClusterEvent(time.GetUtcNow(), EventType.VolumeLongPause, message) { NodeId = node };
                await store.UpdateAsync(tx => tx.AddEvent(paused), ct);
            }

            return archives;
        }
        catch (StoreUnavailableException)
        {
            // The disk that has no room for a copy may have none for the event, and then the backup is needed most.
            return archives;
        }
        catch
        {
            await archives.DisposeAsync();
            throw;
        }
    }

    public async Task RestoreAsync(HttpContext http, CancellationToken ct)
    {
        var (volume, isForced, state) = (http.GetRouteText("volume"), http.GetQueryFlag("force"), store.Current);
        ApiProblemFactory.ThrowIfForbidden(
            http.Caller.CheckPrivilegedUse(
                StackHostPrivilegeDetector
                    .InspectVolume(state, volume)
                    .Concat(StackHostPrivilegeDetector.InspectVolumeUsers(state, volume))
            )
        );
        if (
            !http.WebSockets.IsWebSocketRequest
            || !http.WebSockets.WebSocketRequestedProtocols.Contains(VolumeOperationResult.Protocol)
        )
            throw ApiProblemFactory.CreateInvalidRequest(
                $"Volumes are restored over a WebSocket with sub-protocol {VolumeOperationResult.Protocol}: use 'gantry volume restore'."
            );
        ApiProblemFactory.ThrowIfRestoring(state);
        var node = VolumeLocator.ToWrite(store.Current, volume, http.GetQueryText("node"));
        if (VolumeLocator.FindRestoreObstacle(store.Current, volume, node, isForced) is { } used)
            throw ApiProblemFactory.CreateRefused(used);
        var spec = VolumeLocator.GetSpecToRestore(store.Current, volume, node);
        await using var worker = await nodeClient.OpenTransferAsync(
            node.Id,
            new NodeCommand.ReceiveVolume(spec, isForced, MustBePlain(http, volume)),
            ct
        );
        using var socket = await http.WebSockets.AcceptWebSocketAsync(VolumeOperationResult.Protocol);
        await worker.ForwardAsync(
            socket,
            async (client, clientLeft) =>
            {
                var result = await worker.ReadMessageAsync<VolumeOperationResult>(clientLeft);
                if (result.Problem is null)
                    await RecordAsync(volume, node, isStale: spec.StaleUpTo is not null, http.Caller.Actor, ct);
                await client.WriteMessageAsync(
                    result with
                    {
                        Node = node.Name,
                        IsStale = spec.StaleUpTo is not null,
                    },
                    ct
                );
            },
            ct
        );
    }

    private static TimeSpan? ReadMaxPause(HttpContext http)
    {
        var limit = http.GetQueryDuration("maxPause", TimeSpan.Zero, VolumeBackupPolicy.LongestMaxPause);
        if (http.GetQueryFlag("pause"))
            return limit ?? VolumeBackupPolicy.DefaultMaxPause;
        return limit is null ? null : throw ApiProblemFactory.CreateInvalidRequest("'maxPause' needs 'pause=true'.");
    }

    // The node may have a volume of this name that it has not reported yet.
    private bool MustBePlain(HttpContext http, string volume) =>
        http.Caller.Access < AccessLevel.Operate
        && !StackHostPrivilegeDetector.InspectVolume(store.Current, volume).Any();

    private async Task RecordAsync(string volume, Node node, bool isStale, Actor actor, CancellationToken ct)
    {
        var restored = actor.CreateEvent(
            time.GetUtcNow(),
            EventType.VolumeRestored,
            $"{actor} restored volume {volume} on node {node.Name} from a backup."
        ) with
        {
            NodeId = node.Id,
        };
        await store.UpdateAsync(
            tx =>
            {
                tx.AddEvent(restored);
                if (!isStale && tx.State.FindVolume(volume) is { } stored)
                    tx.Put(stored with { Restore = new VolumeRestore(restored.At) });
            },
            ct
        );

        // The user's next command may need the copy, which the node has reported as incomplete meanwhile.
        await volumeCopies.WaitForRestoreAsync(volume, node.Id, ct);
    }
}
