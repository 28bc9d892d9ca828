using System.Text.Json;
using Gantry.Manager.Allocate;
using Gantry.Manager.Control;
using Gantry.Manager.Planning.Rebalancing;
using Gantry.Manager.Security;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Nodes;
using Gantry.Model.Settings;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Api.Routes;

internal static class ClusterRoutes
{
    public static void MapCluster(this ApiRouteTable routes, ControlApiDependencies api)
    {
        routes.One(
            "/v1/cluster",
            "Returns the cluster settings and the usage of the address pool. The ETag changes with the settings.",
            (_, state) => (ClusterItemMapper.Of(state, state.Settings), $"\"{state.ModifiedAt(StoredObjectKey.Settings)}\""),
            ApiJsonContext.Default.ClusterItem);
        routes.Answer(
            HttpMethods.Post,
            "/v1/cluster/update",
            new RouteMetadata(AccessLevel.Admin, "Updates the scheduling strategy, address pool, heartbeat timeouts, rebalancing mode and lifetime of new node certificates.")
            {
                Request = typeof(ClusterUpdateRequest),
                Response = typeof(ClusterItem),
            },
            request => UpdateAsync(api, request));
    }

    private static async Task<ApiResponse> UpdateAsync(ControlApiDependencies api, MutatingApiRequest request)
    {
        var settings = ChangeResponseMapper.Done(await api.Commands.UpdateCluster.RunAsync(
            request.Read<ClusterUpdateRequest>(), request.ClusterCondition, request.Actor, request.IsDryRun, request.Aborted));
        return new ApiResponse(200, JsonSerializer.SerializeToUtf8Bytes(ClusterItemMapper.Of(api.Store.Current, settings), ApiJsonContext.Default.ClusterItem));
    }
}

internal static class CaRoutes
{
    public static void MapCa(this ApiRouteTable routes, ControlApiDependencies api)
    {
        routes.One(
            "/v1/ca",
            "Returns the cluster's CA and, during a rotation, the nodes that still use the old CA. To rotate the CA, send this response's ETag in If-Match.",
            (_, state) => (CaItemMapper.Of(state, state.Settings, api.Authority), $"\"{state.ModifiedAt(StoredObjectKey.Settings)}\""),
            ApiJsonContext.Default.CaItem);
        routes.Answer(
            HttpMethods.Post,
            "/v1/ca/rotate",
            new RouteMetadata(AccessLevel.Admin, "Replaces the cluster's CA with a new one. Both CAs are accepted until every node uses the new one, or until you end the rotation with another request that sets finish to true. If-Match takes the ETag of /v1/cluster.")
            {
                Request = typeof(CaRotateRequest),
                Response = typeof(CaItem),
            },
            request => RotateAsync(api, request));
    }

    private static async Task<ApiResponse> RotateAsync(ControlApiDependencies api, MutatingApiRequest request)
    {
        var settings = ChangeResponseMapper.Done(await api.Commands.RotateCa.RunAsync(
            request.Read<CaRotateRequest>(), request.ClusterCondition, request.Actor, request.IsDryRun, request.Aborted));
        return new ApiResponse(200, JsonSerializer.SerializeToUtf8Bytes(CaItemMapper.Of(api.Store.Current, settings, api.Authority), ApiJsonContext.Default.CaItem));
    }
}

/// <summary>Converts the cluster's CA to its API representation.</summary>
internal static class CaItemMapper
{
    /// <param name="settings">The settings of <paramref name="state"/>, or those that a dry run would produce.</param>
    public static CaItem Of(Snapshot state, ClusterSettings settings, ClusterCertificateAuthority authority) =>
        new(authority.Fingerprint, authority.ValidUntil, settings.CaRotation is { } rotation ? Of(state, rotation) : null);

    private static CaRotationItem Of(Snapshot state, CaRotation rotation) => new(
        rotation.From,
        rotation.BeganAt,
        rotation.Actor,
        rotation.IsFinishing,
        state.Nodes.Count(n => n.KeyHash is not null && rotation.IsFollowedBy(n)),
        [.. rotation.Missing(state.Nodes).Select(n => new CaRotationPendingNode(n.Id, n.Name, n.State))]);
}

/// <summary>Converts the cluster to its API representation. Pure.</summary>
internal static class ClusterItemMapper
{
    /// <param name="settings">The settings of <paramref name="state"/>, or those that a dry run would produce.</param>
    public static ClusterItem Of(Snapshot state, ClusterSettings settings)
    {
        var taken = state.Networks.SelectMany(n => n.Subnets.Values).ToList();
        return new ClusterItem(
            settings.ClusterId.ToString(),
            settings.Scheduling,
            settings.AddressPool,
            new SubnetPool(settings.AddressPool).MostNodes,
            [.. state.Nodes.OrderBy(n => n.Index).Select(node => AddressesOf(node, settings.AddressPool, taken))],
            settings.CreatedAt)
        {
            Liveness = settings.Liveness,
            Rebalance = settings.Rebalance,
            Mesh = settings.Mesh,
            NodeCertificateLife = settings.NodeCertificateLife,
            ImageRateMbits = settings.ImageRateMbits,
            RunAsNonRoot = settings.RunAsNonRoot,
        };
    }

    private static NodeAddressPool AddressesOf(Node node, string addressPool, IReadOnlyList<string> taken)
    {
        var pool = new SubnetPool(addressPool, foreign: node.ForeignRanges);
        if (node.Index >= pool.MostNodes)
            return new NodeAddressPool(node.Name, null, 0, 0, 0);
        var usage = pool.Usage(node.Index, taken);
        return new NodeAddressPool(node.Name, usage.Range, usage.Used, usage.Blocked, usage.Total);
    }
}

internal static class RebalanceRoutes
{
    public static void MapRebalance(this ApiRouteTable routes, ControlApiDependencies api) => routes.Answer(
        HttpMethods.Post,
        "/v1/rebalance",
        new RouteMetadata(AccessLevel.Admin, "Distributes running tasks more evenly over the nodes by moving a few of them, and returns all moves in progress. If-Match takes the ETag of /v1/cluster.")
        {
            Request = typeof(RebalanceRequest),
            Response = typeof(ListResponse<RebalanceMove>),
        },
        request => RebalanceAsync(api, request));

    private static async Task<ApiResponse> RebalanceAsync(ControlApiDependencies api, MutatingApiRequest request)
    {
        var plan = ChangeResponseMapper.Done(await api.Commands.Rebalance.RunAsync(
            request.Read<RebalanceRequest>(), request.ClusterCondition, request.Actor, request.IsDryRun, request.Aborted));
        List<RebalanceMove> moves = [.. plan.UnderWay.Select(m => ItemOf(m, isUnderWay: true)), .. plan.Moves.Select(m => ItemOf(m, isUnderWay: false))];
        var list = new ListResponse<RebalanceMove>(moves, api.Store.Current.Revision.ToString());
        return new ApiResponse(200, JsonSerializer.SerializeToUtf8Bytes(list, ApiJsonContext.Default.ListResponseRebalanceMove));
    }

    private static RebalanceMove ItemOf(PlannedMove move, bool isUnderWay) =>
        new(move.Task.Id, move.Task.Name, move.From.Name, move.To.Name, move.Why, isUnderWay);
}

internal static class ServerStatusRoutes
{
    public static void MapSystem(this ApiRouteTable routes, ControlApiDependencies api) =>
        routes.Read("/v1/system", "Returns the version and health of the server.", (_, ct) => ReadAsync(api, ct), ApiJsonContext.Default.ServerStatus);

    private static async Task<ServerStatus> ReadAsync(ControlApiDependencies api, CancellationToken ct)
    {
        var (facts, state) = (api.System, api.Store.Current);
        var node = facts.NodeId() is { } id ? state.Find(id) : null;

        // Not among the checks of /ready, which anybody may read: the problem names secrets and users.
        List<ServerSelfCheckResult> checks = [.. await facts.Checks(ct)];
        if (api.Commands.Decryption.FindProblem(state) is { } problem)
            checks.Add(new ServerSelfCheckResult("encryption", problem));
        return new ServerStatus(
            facts.Version,
            state.Settings.ClusterId.ToString(),
            node?.Name ?? "",
            state.Revision.ToString(),
            facts.StartedAt,
            node?.Facts.EngineVersion ?? "",
            facts.StoreBackend,
            checks);
    }
}
