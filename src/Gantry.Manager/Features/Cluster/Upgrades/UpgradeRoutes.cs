using System.Net.WebSockets;
using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Cluster.Managers;
using Gantry.Manager.NodeCalls;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.NodeOperations;
using Gantry.Model.Nodes;
using Gantry.Model.Upgrades;
using Gantry.Store;
using Gantry.Wire;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Cluster.Upgrades;

/// <summary>The API routes that upload a binary, start an upgrade to it, and show its progress.</summary>
internal sealed class UpgradeRoutes(
    StateStore store,
    TimeProvider time,
    NodeUpgradeClient client,
    NodeClient nodeClient,
    ManagerHealthTracker managers
) : IApiRoutes
{
    private const int MinTimeoutSeconds = 5;
    private const int MaxTimeoutSeconds = 3600;

    private bool _isUploading;

    public void Map(ApiRouteTable routes)
    {
        routes.MapItem(ClusterApi.GetUpgrade, "Returns the running upgrade, or the last one.", (_, state) =>
            (ToStatus(state, state.FindByName<ClusterUpgrade>(ClusterUpgrade.Name)), null)
        );
        routes.MapStream(
            ClusterApi.UploadBinary,
            new RouteMetadata(
                AccessLevel.Admin,
                $"Copies a Gantry binary to all nodes. Send it over a WebSocket with sub-protocol {NodeUpgradeResult.Protocol}."
            )
            {
                ContentType = "application/octet-stream",
                Problems = [422],
            },
            UploadAsync
        );
        routes.MapMutation(
            ClusterApi.StartUpgrade,
            new RouteMetadata(
                AccessLevel.Admin,
                "Checks the uploaded binary on all nodes, and starts an upgrade to it."
            ),
            StartAsync
        );
    }

    private async Task UploadAsync(HttpContext http, CancellationToken ct)
    {
        if (
            !http.WebSockets.IsWebSocketRequest
            || !http.WebSockets.WebSocketRequestedProtocols.Contains(NodeUpgradeResult.Protocol)
        )
            throw ApiProblemFactory.CreateInvalidRequest(
                $"Binaries are uploaded over a WebSocket with sub-protocol {NodeUpgradeResult.Protocol}: use 'gantry cluster upgrade'."
            );

        // A node has one file for the new binary.
        if (Interlocked.Exchange(ref _isUploading, true))
            throw ApiProblemFactory.CreateRefused(
                "Somebody else is uploading a binary. See who with 'gantry events', and retry when that upgrade has ended."
            );
        try
        {
            await CopyToNodesAsync(http, ct);
        }
        finally
        {
            Volatile.Write(ref _isUploading, false);
        }
    }

    private async Task CopyToNodesAsync(HttpContext http, CancellationToken ct)
    {
        var (nodes, actor) = (GetNodesOrRefuse(), http.Caller.Actor);
        var uploaded = actor.CreateEvent(
            time.GetUtcNow(),
            UpgradeEventType.Uploaded,
            $"{actor} uploaded a binary for an upgrade."
        );
        await store.UpdateAsync(tx => tx.AddEvent(uploaded), ct);
        using var socket = await http.WebSockets.AcceptWebSocketAsync(NodeUpgradeResult.Protocol);
        await using var stream = WebSocketStream.Create(socket, WebSocketMessageType.Binary);
        var results = await client.SendAsync(nodes, new ChunkedStreamReader(stream), ct);
        await stream.WriteMessageAsync(new NodeUpgradeResult(UpgradeChecks.CheckUploads(nodes, results)), ct);
        await socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, ct);
    }

    private async Task<UpgradeStatus> StartAsync(MutatingApiRequest<StartUpgradeRequest> request)
    {
        request.RejectPrecondition("An upgrade");
        var (checksum, seconds) = request.ReadBody();
        if (seconds is < MinTimeoutSeconds or > MaxTimeoutSeconds)
            throw ApiProblemFactory.CreateRefused(
                $"The node timeout must be between {MinTimeoutSeconds} and {MaxTimeoutSeconds} seconds."
            );
        var nodes = GetNodesOrRefuse();
        var results = await nodeClient.CallAsync(nodes, new NodeCommand.CheckBinary(checksum), request.Aborted);
        await managers.ConfirmFollowersAsync(request.Aborted);
        var (state, version) = (store.Current, results.Answers.FirstOrDefault().Answer ?? "");
        if (
            (
                UpgradeChecks.CheckVersions(results)
                ?? UpgradeChecks.CheckManagers(state, managers.ListManagers(state), version)
            ) is
            { } problem
        )
            throw ApiProblemFactory.CreateRefused(problem);
        var upgrade = new ClusterUpgrade(version, checksum, TimeSpan.FromSeconds(seconds))
        {
            Pending = [.. nodes.Select(node => node.Id)],
        };
        var started = await store.UpdateAsync(
            tx => UpgradeTransitions.Start(tx, upgrade, request.Actor, time.GetUtcNow()),
            request.IsDryRun,
            request.Aborted
        );
        return ToStatus(store.Current, started);
    }

    private List<Node> GetNodesOrRefuse()
    {
        var state = store.Current;
        return UpgradeChecks.CheckCluster(state) is { } problem
            ? throw ApiProblemFactory.CreateRefused(problem)
            : [.. UpgradeChecks.GetUpgradableNodes(state)];
    }

    private static UpgradeStatus ToStatus(Snapshot state, ClusterUpgrade? upgrade) =>
        new(
            upgrade is null
                ? null
                : new UpgradeItem(
                    upgrade.Version,
                    upgrade.Checksum,
                    upgrade.Backup,
                    upgrade.Upgraded,
                    upgrade.Current is { } id ? state.Find(id)?.Name : null,
                    upgrade.FinishedAt,
                    upgrade.Problem,
                    [
                        .. state
                            .GetAll<NodeOperation>()
                            .Where(operation =>
                                operation.Type == NodeOperationType.Upgrade && operation.Id >= upgrade.FirstOperation
                            )
                            .Select(operation => operation.Id),
                    ]
                )
        );
}
