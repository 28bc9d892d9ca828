using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Manager.BlobStorage;
using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Orchestration.Queries;
using Gantry.Store;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Cluster.Managers;

/// <summary>The API routes that change the managers. <c>GET /v1/cluster/status</c> shows their progress.</summary>
internal sealed class ManagerRoutes(
    StateStore store,
    ServerRuntimeStatus server,
    TimeProvider time,
    LocalManager local,
    IManagerMachine machine,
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
            ManagerItem.Follower,
            "Starts to turn workers into managers.",
            (changes, nodes) => changes.Promote(nodes, local.PeerUrl is { } url ? new Uri(url).Port : null),
            machine.FindPromotionProblem
        );
        MapChange(
            routes,
            ClusterApi.Demote,
            ManagerProgressMapper.Worker,
            "Starts to turn managers into workers.",
            (changes, nodes) => changes.Demote(nodes) ?? FindUncopiedImages(nodes)
        );
        MapChange(
            routes,
            ClusterApi.TransferLeader,
            ManagerItem.Leader,
            "Asks the leader to hand over to another manager.",
            (changes, nodes) =>
                nodes is not [var node] ? "Name exactly one node."
                : node.Id == server.NodeId() ? null
                : health.IsDiskFull(node.Id) && server.NodeId() is { } leader && !health.IsDiskFull(leader)
                    ? $"The disk of manager {node.Name} is full, so it would hand the leadership back. Free space in its data directory first."
                : changes.TransferLeadership(node, local.Term)
        );
        routes.MapRead(
            AccessLevel.Admin,
            StackScopedRoleAccess.None,
            NodeApi.GetRoleProgress,
            "Returns how far a promotion, a demotion or a transfer of the leadership has come, for a person.",
            (http, _) => Task.FromResult(ReadProgress(http, store.Current)),
            ("role", "The role that the node is to get: follower (default), leader or worker.")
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

    private ChangeProgress ReadProgress(HttpContext http, Snapshot state)
    {
        var node = state.ResolveNode(http.GetRouteText("node"));
        var manager = health.ListManagers(state).Find(manager => manager.Node == node.Name);
        var isSuccessor = state.FindMember(node.Id)?.SuccessorOfTerm == local.Term;
        var progress = http.GetQueryText("role") switch
        {
            null or ManagerItem.Follower => ManagerProgressMapper.ForPromotion(node.Name, manager),
            ManagerItem.Leader => ManagerProgressMapper.ForTransfer(node.Name, manager, isSuccessor),
            ManagerProgressMapper.Worker => ManagerProgressMapper.ForDemotion(
                node.Name,
                manager,
                state.FindMember(node.Id)?.Phase
            ),
            var other => throw ApiProblemFactory.CreateInvalidRequest(
                $"'{other}' is not a role: use follower, leader or worker."
            ),
        };
        return progress with { Problems = manager?.Problem is { } problem ? [problem] : [], Page = "managers" };
    }

    // A manager that is lost can be demoted in any case: waiting would not bring its copies back.
    private string? FindUncopiedImages(List<Node> demoted) =>
        blobs.HaveOnlyCopy([.. demoted.Select(node => node.Id).Where(health.IsReachable)], server.NodeId())
            ? "The remaining managers have not yet copied all images of the cluster's registry and all project files. Retry in a moment. If that does not help, check their disk space and their logs."
            : null;

    private void MapChange(
        ApiRouteTable routes,
        ApiRoute<ManagerSelection, ManagerSelection> route,
        string role,
        string summary,
        Func<ManagerChanges, List<Node>, string?> apply,
        Func<string?>? findProblem = null
    ) =>
        routes.MapMutation(route, new RouteMetadata(AccessLevel.Admin, summary) { NeedsCurrentState = true }, request =>
            ChangeAsync(request, role, apply, findProblem)
        );

    private async Task<ManagerSelection> ChangeAsync(
        MutatingApiRequest<ManagerSelection> request,
        string role,
        Func<ManagerChanges, List<Node>, string?> apply,
        Func<string?>? findProblem
    )
    {
        request.RejectPrecondition("The list of managers");
        var names = request.ReadBody().Nodes;
        if (findProblem?.Invoke() is { } obstacle)
            throw ApiProblemFactory.CreateRefused(obstacle);
        await health.ConfirmFollowersAsync(request.Aborted);
        var (selection, effects) = await store.UpdateAsync(
            tx =>
            {
                var nodes = names.Select(name => tx.State.ResolveNode(name)).DistinctBy(node => node.Id).ToList();
                var changes = new ManagerChanges(
                    new ChangeContext(tx, request.Actor, time.GetUtcNow(), ids),
                    health.IsReachable,
                    local.HasExternalEtcd
                );
                if (apply(changes, nodes) is { } problem)
                    throw new ApiProblemException(
                        ApiProblemFactory.CreateRefused(problem).Problem.WithNextStep(changes.NextStep)
                    );
                var changed = new ManagerSelection([.. nodes.Select(node => node.Name)])
                {
                    Warnings = changes.Warnings is [] ? null : changes.Warnings,
                };
                return (changed, changes.Effects);
            },
            request.IsDryRun,
            request.Aborted
        );
        request.Announce(
            role == ManagerItem.Leader
                ? ChangeReview.Harmless($"{selection.Nodes[0]} becomes the leader. Containers keep running.")
                : ChangeReview.Disruptive(effects)
        );
        foreach (var node in selection.Nodes)
            request.ReportProgressAt(NodeApi.GetRoleProgress.Bind(node).WithQuery("role", role));
        return selection;
    }
}
