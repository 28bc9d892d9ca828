using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Manager.BlobStorage;
using Gantry.Manager.Changes;
using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;

namespace Gantry.Manager.Features.Managers;

/// <summary>The API routes that change the managers. <c>GET /v1/cluster/status</c> shows their progress.</summary>
internal sealed class ManagerRoutes(
    StateStore store,
    ServerRuntimeStatus server,
    TimeProvider time,
    LocalManager local,
    ManagerHealthTracker health,
    BlobReplicas blobs,
    IdGenerator ids
) : IApiRoutes
{
    public void Map(ApiRouteTable routes)
    {
        MapChange(
            routes,
            ClusterApi.Promote,
            "Starts to turn workers into managers.",
            (changes, nodes) => changes.Promote(nodes, local.PeerUrl is { } url ? new Uri(url).Port : null),
            local.FindPromotionProblem
        );
        MapChange(routes, ClusterApi.Demote, "Starts to turn managers into workers.", (changes, nodes) =>
            changes.Demote(nodes) ?? FindUncopiedImages(nodes)
        );
        MapChange(
            routes,
            ClusterApi.TransferLeader,
            "Asks the leader to hand over to another manager.",
            (changes, nodes) =>
                nodes is not [var node] ? "Name exactly one node."
                : node.Id == server.NodeId() ? null
                : health.IsDiskFull(node.Id) && server.NodeId() is { } leader && !health.IsDiskFull(leader)
                    ? $"The disk of manager {node.Name} is full, so it would hand the leadership back. Free space in its data directory first."
                : changes.TransferLeadership(node, local.Term)
        );
        // A manager without a leader answers this route itself.
        routes.MapMutation(
            ClusterApi.Recover,
            new RouteMetadata(
                AccessLevel.Admin,
                "Makes a manager that has lost its quorum the only manager. Works only on its Unix socket."
            ),
            request =>
            {
                request.RejectPrecondition("A recovery");
                throw ApiProblemFactory.CreateRefused(
                    "The cluster has a leader, so it needs no recovery. To remove a lost manager, run 'gantry node demote'."
                );
            }
        );
    }

    // A manager that is lost can be demoted in any case: waiting would not bring its copies back.
    private string? FindUncopiedImages(List<Node> demoted) =>
        blobs.HaveOnlyCopy([.. demoted.Select(node => node.Id).Where(health.IsReachable)], server.NodeId())
            ? "The remaining managers have not yet copied all images of the cluster's registry and all project files. Retry in a moment. If that does not help, check their disk space and their logs."
            : null;

    private void MapChange(
        ApiRouteTable routes,
        ApiRoute<ManagerSelection, ManagerSelection> route,
        string summary,
        Func<ManagerChanges, List<Node>, string?> apply,
        Func<string?>? findProblem = null
    ) =>
        routes.MapMutation(route, new RouteMetadata(AccessLevel.Admin, summary) { NeedsCurrentState = true }, request =>
            ChangeAsync(request, apply, findProblem)
        );

    private async Task<ManagerSelection> ChangeAsync(
        MutatingApiRequest<ManagerSelection> request,
        Func<ManagerChanges, List<Node>, string?> apply,
        Func<string?>? findProblem
    )
    {
        request.RejectPrecondition("The list of managers");
        var names = request.ReadBody().Nodes;
        if (findProblem?.Invoke() is { } obstacle)
            throw ApiProblemFactory.CreateRefused(obstacle);
        await health.ConfirmFollowersAsync(request.Aborted);
        var selection = await store.UpdateAsync(
            tx =>
            {
                var nodes = names.Select(name => tx.State.ResolveNode(name)).DistinctBy(node => node.Id).ToList();
                var changes = new ManagerChanges(
                    new ChangeContext(tx, request.Actor, time.GetUtcNow(), ids),
                    health.IsReachable,
                    local.HasExternalEtcd
                );
                return apply(changes, nodes) is { } problem
                    ? throw ApiProblemFactory.CreateRefused(problem)
                    : new ManagerSelection([.. nodes.Select(node => node.Name)])
                    {
                        Warnings = changes.Warnings is [] ? null : changes.Warnings,
                    };
            },
            request.IsDryRun,
            request.Aborted
        );
        return selection;
    }
}
