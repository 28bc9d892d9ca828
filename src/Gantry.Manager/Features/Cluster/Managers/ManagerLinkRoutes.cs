using System.Runtime.InteropServices;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Cluster.Nodes;
using Gantry.Manager.Transport;
using Gantry.Model.Managers;
using Gantry.Orchestration.Queries;
using Gantry.Store;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Cluster.Managers;

/// <summary>The routes by which nodes find the leader, become managers, and stay in contact as followers.</summary>
internal sealed class ManagerLinkRoutes(
    StateStore store,
    Func<IReadOnlyList<string>> managers,
    TimeProvider time,
    LocalManager local,
    IManagerMachine machine,
    ManagerHealthTracker health,
    JoinNodeOperation nodes,
    EncryptionKeyStore keys,
    DataKeyCipher cipher
) : IApiRoutes
{
    public void Map(ApiRouteTable routes)
    {
        routes.MapWorkerRoute(
            HttpMethods.Get,
            ManagerLinkProtocol.LeaderPath,
            AccessLevel.Public,
            "Returns the address of the leader.",
            (http, ct) =>
                http.Response.WriteAsync(
                    http.Request.Headers.ContainsKey(ManagerLinkProtocol.ForwardedForHeader) ? local.Address : "",
                    ct
                )
        );
        routes.MapWorkerRoute(
            HttpMethods.Get,
            "/v1/link/{node}/manager/etcd/{architecture}",
            AccessLevel.Node,
            "Returns the etcd program, for a promoted node that has none.",
            SendEtcdAsync
        );
        MapCall<ManagerJoinRequest, ManagerJoinResponse>(
            routes,
            "join",
            "Adds a promoted node to the managers.",
            JoinAsync
        );
        MapCall<ManagerPing, ManagerPingResponse>(
            routes,
            "ping",
            "Tells the leader that a follower is alive.",
            PingAsync
        );
    }

    private static void MapCall<TRequest, TResponse>(
        ApiRouteTable routes,
        string name,
        string summary,
        Func<Caller, TRequest, CancellationToken, Task<TResponse>> answer
    ) =>
        routes.MapWorkerRoute(
            HttpMethods.Post,
            $"/v1/link/{{node}}/manager/{name}",
            AccessLevel.Node,
            summary,
            async (http, ct) =>
            {
                var request = await WorkerApiRoutes.ReadAsync<TRequest>(http, ct);
                await WorkerApiRoutes.WriteJsonAsync(http, await answer(http.Caller, request, ct), ct);
            }
        );

    private static ManagerMember? FindJoining(Snapshot state, Caller caller) =>
        caller.Node is { } node && state.FindMember(node) is { Phase: ManagerPhase.Joining } member ? member : null;

    private Task SendEtcdAsync(HttpContext http, CancellationToken ct) =>
        FindJoining(store.Current, http.Caller) is not null
        && http.GetRouteText("architecture") == $"{RuntimeInformation.ProcessArchitecture}"
        && machine.FindEtcdBinary() is { } path
            ? http.Response.SendFileAsync(path, ct)
            : throw ApiProblemFactory.CreateForbidden(
                "The leader has no etcd for this node. Install Gantry's package there, or start its worker with --etcd-binary."
            );

    private async Task<ManagerJoinResponse> JoinAsync(Caller caller, ManagerJoinRequest request, CancellationToken ct)
    {
        await store.UpdateAsync(tx => RecordRequest(tx, caller, request), ct);
        var state = store.Current;
        if (FindJoining(state, caller) is not { PeerUrl: { } url } member)
            return new ManagerJoinResponse(IsPromoted: false, state.Revision.Epoch);

        var peers = local.Etcd is null ? [] : await local.Etcd.ListPeersAsync(ct);
        var waiting = new ManagerJoinResponse(IsPromoted: true, state.Revision.Epoch);
        if (local.Group is not { } group || !(group.HasExternalEtcd || peers.Any(peer => peer.BelongsTo(member))))
            return waiting;
        var cluster = string.Join(',', peers.Select(p => $"{(p.BelongsTo(member) ? member.Id : p.Name)}={p.PeerUrl}"));
        return waiting with
        {
            Membership = new ManagerMembership(member.Id, url, cluster, group),
            Keys = state.FindSharedKeys(),
        };
    }

    private void RecordRequest(Transaction tx, Caller caller, ManagerJoinRequest request)
    {
        if (FindJoining(tx.State, caller) is not { } member)
            return;
        if (request.HasNoWorker && tx.State.Find(member.NodeId) is { } node)
            tx.Put(node.WithoutWorker());

        // A node that has joined with a manager token has passed none of the checks of a promotion.
        var problem =
            tx.State.GetMembers().IndexOf(member) >= ManagerMember.MaxCount
                ? $"A cluster can have at most {ManagerMember.MaxCount} managers. Demote one first."
                : FindEtcdMismatch(request) ?? FindOptionMismatch(member, request) ?? request.Problem;
        if (problem is not null)
            MembershipDecision.Fail(tx, member, problem, time.GetUtcNow());
        else
            tx.Put(member with { Address = request.Address, PeerUrl = request.PeerUrl });
    }

    private string? FindOptionMismatch(ManagerMember member, ManagerJoinRequest request)
    {
        if (request.Options is not { } own)
            return null;

        // A former manager that has set an option may return without it.
        var others = machine.FindOtherOptions(member.NodeId, own).FindAll(own.ContainsKey);
        return others.Count == 0
            ? null
            : $"It was started with other {string.Join(" and ", others)} than the cluster uses, which would change at a failover. Restart it without them to inherit those of the cluster, or set them on the leader first.";
    }

    private string? FindEtcdMismatch(ManagerJoinRequest request) =>
        request.HasExternalEtcd == local.HasExternalEtcd ? null
        : local.HasExternalEtcd
            ? "The store is in an etcd that you run. Start the node with the --etcd-* options of the leader."
        : "The managers run etcd themselves. Start the node without --etcd-endpoints.";

    private async Task<ManagerPingResponse> PingAsync(Caller caller, ManagerPing ping, CancellationToken ct)
    {
        var state = store.Current;

        // Until a user confirms the restore, the managers from before it may be the ones to keep.
        if (state.Settings.Restore is { ConfirmedAt: null, IsSetBack: false })
            throw ApiProblemFactory.CreateConflict("This manager is restoring a backup. See 'gantry cluster status'.");
        var response = new ManagerPingResponse(
            state.Revision.Epoch,
            local.Term,
            IsMember: false,
            local.Quorum.EtcdStatus,
            managers()
        );
        if (
            caller is not { Node: { } node, Authority: { } issuer }
            || state.FindMember(node) is not { } member
            || member.Id != ping.MemberId
        )
            return response;

        health.Record(member, ping);
        await nodes.RecordIssuerAsync(node, issuer, caller.KeyHash, ct);
        if (cipher.IsLocked && keys.FindCipherByUnlockKey(ping.UnlockKey) is { } opened)
            cipher.Unlock(opened);
        return response with { IsMember = true, UnlockKey = keys.UnlockKey };
    }
}
