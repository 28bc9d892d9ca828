using Gantry.Client.Routes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Managers;
using Gantry.Store;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;

namespace Gantry.Manager.Features.Cluster.Administration;

/// <summary>The API routes for the status of the server.</summary>
internal sealed class ServerStatusRoutes(StateStore store, ServerRuntimeStatus server, DecryptionCheck decryption)
    : IApiRoutes
{
    public void Map(ApiRouteTable routes) =>
        routes.MapRead(ClusterApi.GetServer, "Returns the version and health of the server.", ReadAsync);

    private async Task<ServerStatus> ReadAsync(HttpContext http, CancellationToken ct)
    {
        var state = store.Current;
        var node = server.NodeId() is { } id ? state.Find(id) : null;

        // The caller asked about the machine that it connected to, so a follower's checks replace those of the same name.
        var ofFollower = QueryHelpers
            .ParseQuery(http.Request.Headers[ManagerLinkProtocol.FollowerChecksHeader])
            .Select(check => new ServerSelfCheckResult(
                check.Key,
                check.Value.ToString() is { Length: > 0 } text ? text : null
            ));
        List<ServerSelfCheckResult> checks = [.. ofFollower.UnionBy(await server.Checks(ct), check => check.Name)];

        // Not among the checks of /ready, which anybody may read: the problem names secrets and users.
        if (decryption.FindProblem(state) is { } problem)
            checks.Add(new ServerSelfCheckResult("encryption", problem));
        return new ServerStatus(
            server.Version,
            state.Settings.ClusterId.ToString(),
            node?.Name ?? "",
            state.Revision.ToString(),
            server.StartedAt,
            node?.Facts.EngineVersion ?? "",
            server.StoreBackend,
            checks
        );
    }
}
