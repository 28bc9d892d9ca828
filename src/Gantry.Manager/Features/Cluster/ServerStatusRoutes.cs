using Gantry.Client.Routes;
using Gantry.Manager.Crypto;
using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Api;

namespace Gantry.Manager.Features.Cluster;

/// <summary>The API routes for the status of the server.</summary>
internal sealed class ServerStatusRoutes(StateStore store, ServerRuntimeStatus server, DecryptionCheck decryption)
    : IApiRoutes
{
    public void Map(ApiRouteTable routes) =>
        routes.MapRead(ClusterApi.GetServer, "Returns the version and health of the server.", (_, ct) => ReadAsync(ct));

    private async Task<ServerStatus> ReadAsync(CancellationToken ct)
    {
        var (runtimeStatus, state) = (server, store.Current);
        var node = runtimeStatus.NodeId() is { } id ? state.Find(id) : null;

        // Not among the checks of /ready, which anybody may read: the problem names secrets and users.
        List<ServerSelfCheckResult> checks = [.. await runtimeStatus.Checks(ct)];
        if (decryption.FindProblem(state) is { } problem)
            checks.Add(new ServerSelfCheckResult("encryption", problem));
        return new ServerStatus(
            runtimeStatus.Version,
            state.Settings.ClusterId.ToString(),
            node?.Name ?? "",
            state.Revision.ToString(),
            runtimeStatus.StartedAt,
            node?.Facts.EngineVersion ?? "",
            runtimeStatus.StoreBackend,
            checks
        );
    }
}
