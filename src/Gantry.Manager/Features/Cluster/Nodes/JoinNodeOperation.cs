using System.Security.Cryptography;
using System.Text;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Access.Users;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Managers;
using Gantry.Model.Networks;
using Gantry.Model.Nodes;
using Gantry.Orchestration.Queries;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Features.Cluster.Nodes;

/// <summary>
/// Admits a machine to the cluster. The token determines its role, the server its identity: the same key means the same
/// node, another key another node, whatever the hostname and machine-id. A repeated request with the same token and key
/// gets the same answer, because the first answer may have been lost.
/// </summary>
internal sealed class JoinNodeOperation(
    StateStore store,
    IdGenerator ids,
    ClusterCertificateAuthority authority,
    Func<IReadOnlyList<string>> managers,
    TimeProvider time
)
{
    private readonly NodeCertificateIssuer _signer = new(
        authority,
        () => store.Current.Settings.NodeCertificateLife,
        time
    );

    public async Task<NodeJoinOutcome> JoinAsync(JoinRequest request, CancellationToken ct)
    {
        if (NodeCertificateIssuer.ComputeKeyHash(request.SigningRequest) is not { } key)
            return new NodeJoinOutcome.Invalid(
                "The certificate signing request is invalid or not signed with its own key."
            );
        if (NodeIdentityRules.ValidateName(request.Hostname) is { } rule)
            return new NodeJoinOutcome.Invalid(
                $"Invalid node name '{SanitizeName(request.Hostname)}': {rule} (set it with gantry worker --name)."
            );

        return await store.UpdateAsync(tx => Apply(tx, request, key), ct);
    }

    /// <summary>Issues a node's next certificate, for its existing key.</summary>
    /// <returns>Null when the request is for another key, or cannot be parsed.</returns>
    public JoinResponse? Renew(NodeId id, CertificateRenewalRequest request)
    {
        var state = store.Current;
        if (
            state.Find(id) is not { } node
            || node.KeyHash is null
            || NodeCertificateIssuer.ComputeKeyHash(request.SigningRequest) != node.KeyHash
        )
            return null;
        return CreateResponse(state, node, request.SigningRequest);
    }

    /// <summary>
    /// Records which CA issued the node's certificate. Never goes back from the current CA to the previous one, because
    /// of two concurrent requests the one with the older certificate may arrive last.
    /// </summary>
    /// <param name="keyHash">The key of the certificate. Recorded for a node that has none.</param>
    public async Task RecordIssuerAsync(NodeId id, string issuer, string? keyHash, CancellationToken ct)
    {
        if (!IsNews(store.Current))
            return;
        try
        {
            await store.UpdateAsync(
                tx =>
                {
                    if (IsNews(tx.State) && tx.State.Find(id) is { } node)
                        tx.Put(node with { Authority = issuer, KeyHash = node.KeyHash ?? keyHash });
                },
                ct
            );
        }
        catch (StoreUnavailableException)
        {
            // The next request records it. A full disk on the manager is no reason to lose a node.
        }

        bool IsNews(Snapshot state) =>
            state.Find(id) is { } node
            && node.Authority != issuer
            && (node.Authority is null || issuer == authority.Fingerprint);
    }

    internal NodeJoinOutcome Apply(Transaction tx, JoinRequest request, string key)
    {
        var now = time.GetUtcNow();
        if (tx.State.Find(request.TokenId) is not { } token || !Matches(token, request.Secret))
            return Reject(
                tx,
                request,
                now,
                "Unknown join token: it was revoked or mistyped. Create a new one with gantry node token create."
            );
        if (request.Role != token.Role)
            return Reject(
                tx,
                request,
                now,
                $"This join token is for a {FormatRole(token.Role)}, but the machine wants to join as a {FormatRole(request.Role)}."
            );

        var existing = tx.State.Nodes.FirstOrDefault(n => n.KeyHash == key);
        var isRepeated = existing?.JoinedWith == token.Id;
        if (now >= token.ExpiresAt)
            return Reject(
                tx,
                request,
                now,
                $"This join token expired at {token.ExpiresAt:u}; the time on this manager is {now:u}. Create a new one with gantry node token create."
            );
        if (token.UsesLeft <= 0 && !isRepeated)
            return Reject(
                tx,
                request,
                now,
                "This join token has already been used. Create a new one with gantry node token create; --uses N allows several machines."
            );

        return
            !isRepeated
            && (
                FindRevocation(tx.State, token, key)
                ?? FindIdentityProblem(tx.State, token, existing, request.Hostname)
                ?? FindAddressProblem(tx.State, request.Address)
            )
                is { } problem
            ? Reject(tx, request, now, problem)
            : Admit(tx, request, key, token, existing, now);
    }

    // A machine keeps its token in its settings, so a removed one would join again at its next start.
    private static string? FindRevocation(Snapshot state, JoinToken token, string key) =>
        state.FindUser(token.CreatedBy) is { } user
        && UserAccessResolver.Resolve(state, user).Access < AccessLevel.Admin
            ? "The user who created this join token is no longer an administrator. Create a new one with gantry node token create."
        : (state.Settings.RevokedNodes ?? []).Any(node => node.KeyHash == key && token.CreatedAt < node.RevokedAt)
            ? "This machine was removed from the cluster after its join token was created. Create a new one with gantry node token create."
        : null;

    private static string? FindAddressProblem(Snapshot state, string address) =>
        NodeSubnetCalculator.FindNodeIndex(state.Settings.AddressPool, address) is { } index
        && state.Nodes.All(node => node.Address != address)
        && state.Nodes.FirstOrDefault(node => node.Index == index) is { } owner
            ? $"The address of this machine, {address}, is in the range of the containers of node {owner.Name}. Give it another address, or choose another range with 'gantry cluster update --address-pool'."
            : null;

    private static string? FindIdentityProblem(Snapshot state, JoinToken token, Node? existing, string name)
    {
        if (token.Replaces is not { } id)
            return existing is null ? NodeIdentityRules.CheckNewNode(state, name) : null;
        if (state.Find(id) is not { } replaced)
            return "The node that this token replaces was removed. Create a token without --replace.";
        return existing is not null && existing.Id != id
            ? $"This machine is node {existing.Name}, so it cannot replace {replaced.Name}."
            : NodeIdentityRules.CheckReplacement(state, replaced);
    }

    private NodeJoinOutcome.JoinAccepted Admit(
        Transaction tx,
        JoinRequest request,
        string key,
        JoinToken token,
        Node? existing,
        DateTimeOffset now
    )
    {
        var replaced = existing is null && token.Replaces is { } id ? tx.State.Find(id) : null;
        if (replaced is not null)
            tx.Put(tx.State.Settings.Revoke(replaced, now));
        var node = existing
            ?? replaced
            ?? new Node(
                ids.CreateNodeId(),
                tx.State.FindFreeNodeName(request.Hostname),
                NodeState.Unknown,
                NodeAvailability.Active,
                request.Address,
                ReportedNodeProperties.Unknown,
                tx.State.FindFreeNodeIndex(request.Address),
                now
            );

        // Read before the certificate is issued: if the CA is replaced in between, the node is later recorded with the
        // new one.
        tx.Put(
            node with
            {
                KeyHash = key,
                JoinedWith = token.Id,
                Clones = replaced is null ? node.Clones : null,
                Address = request.Address,
                Authority = authority.Fingerprint,
            }
        );
        if (existing?.JoinedWith != token.Id)
        {
            UseToken(tx, token, node.Id, now);
            var again =
                replaced is not null ? "joined in place of its old machine"
                : existing is null ? "joined"
                : "joined again";
            tx.AddEvent(
                new ClusterEvent(
                    now,
                    EventType.NodeJoined,
                    $"Node {node.Name} ({request.Address}) {again} with token {token.Id.Value.Shown}."
                )
                {
                    NodeId = node.Id,
                }
            );
        }

        return new NodeJoinOutcome.JoinAccepted(CreateResponse(tx.State, node, request.SigningRequest));
    }

    private void UseToken(Transaction tx, JoinToken token, NodeId node, DateTimeOffset now)
    {
        tx.Put(token with { UsesLeft = token.UsesLeft - 1 });
        if (token.Role == NodeRole.Manager && tx.State.FindMember(node) is null)
            tx.Put(ManagerMember.CreateJoining(node, ids, now));
    }

    private JoinResponse CreateResponse(Snapshot state, Node node, string signingRequest) =>
        new(
            node.Id,
            node.Name,
            state.Settings.ClusterId.ToString(),
            _signer.Issue(signingRequest, node.Id),
            authority.CertificatePem,
            managers()
        )
        {
            IssuedAt = time.GetUtcNow(),
        };

    private static NodeJoinOutcome.Forbidden Reject(
        Transaction tx,
        JoinRequest request,
        DateTimeOffset now,
        string reason
    )
    {
        // Nothing is recorded for an unknown token: guessing tokens would fill the events.
        if (tx.State.Find(request.TokenId) is not null)
            tx.AddEvent(
                new ClusterEvent(
                    now,
                    EventType.NodeRefused,
                    $"Rejected the join request of machine {SanitizeName(request.Hostname)}: {reason}"
                )
            );
        return new NodeJoinOutcome.Forbidden(reason);
    }

    private static bool Matches(JoinToken token, string secret) =>
        CryptographicOperations.FixedTimeEquals(SHA256.HashData(Encoding.UTF8.GetBytes(secret)), token.SecretHash);

    private static string FormatRole(NodeRole role) =>
        role switch
        {
            NodeRole.Worker => "worker",
            NodeRole.Manager => "manager",
            NodeRole.Unrecognized => "role that this version of Gantry does not know",
            _ => throw new ArgumentOutOfRangeException(nameof(role), role, "No such role."),
        };

    private static string SanitizeName(string name) =>
        new([.. name.Take(NodeIdentityRules.MaxNameLength).Where(c => !char.IsControl(c))]);
}

/// <summary>The result of a machine's request to join. A closed set: the constructor is private.</summary>
internal abstract record NodeJoinOutcome
{
    private NodeJoinOutcome() { }

    public sealed record JoinAccepted(JoinResponse Answer) : NodeJoinOutcome;

    /// <summary>The token is invalid, or not valid for this request.</summary>
    public sealed record Forbidden(string Reason) : NodeJoinOutcome;

    /// <summary>The request cannot be parsed.</summary>
    public sealed record Invalid(string Reason) : NodeJoinOutcome;
}
