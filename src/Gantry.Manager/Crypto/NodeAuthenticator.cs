using System.Runtime.CompilerServices;
using System.Security.Cryptography.X509Certificates;
using Gantry.Model.Ids;
using Gantry.Model.Managers;
using Gantry.Model.Nodes;
using Gantry.Store;

namespace Gantry.Manager.Crypto;

/// <summary>
/// Identifies the node that a client certificate belongs to. Checked for every request: a removed node is refused at
/// once.
/// </summary>
internal sealed class NodeAuthenticator(ClusterCertificateAuthority authority, StateStore store, TimeProvider time)
{
    private const string RejoinHint =
        "Join again with a new token (gantry node token create). If you keep the data directory, the machine joins as the same node.";

    // Verifying a signature takes longer than answering a heartbeat. A connection uses the same certificate object as
    // long as it lives.
    private readonly ConditionalWeakTable<X509Certificate2, VerifiedCertificate> _checked = [];

    /// <param name="path">The path of the request. A certificate that is out of date can only be used to renew it.</param>
    public NodeAuthenticationResult Authenticate(X509Certificate2 certificate, string? path = null)
    {
        var known = _checked.GetValue(certificate, Check);
        if (known is not { Node: { } id, Issuer: { } issuer })
            return new NodeAuthenticationResult.AuthenticationFailed(
                $"This certificate was not issued by this cluster, or the CA was rotated since (gantry ca rotate). {RejoinHint}"
            );

        // Checked each time: a connection may outlive the CA of its certificate.
        if (!authority.Keys.Fingerprints.Contains(issuer))
            return new NodeAuthenticationResult.AuthenticationFailed(
                $"The certificate of node {id} was issued by a CA that has been replaced (gantry ca rotate). {RejoinHint}"
            );

        if (IsRevoked(store.Current, id, known.KeyHash))
            return new NodeAuthenticationResult.Revoked(
                $"Node {id} was removed from the cluster, or replaced by another machine. To add the machine again, join with a new token (gantry node token create)."
            );
        if (store.Current.Find(id) is not { } node)
            return new NodeAuthenticationResult.AuthenticationFailed(
                $"Node {id} was removed from the cluster, or joined after the backup that it was restored from. To add the machine again, join with a new token (gantry node token create)."
            );

        var now = time.GetUtcNow();
        if (!known.IsValidAt(now) && !IsRenewal(node, known, path))
        {
            return new NodeAuthenticationResult.AuthenticationFailed(
                $"The certificate of node {id} is valid from {known.From:u} to {known.Until:u}, but the time on this manager is {now:u}: check the clocks of both machines. If it has really expired, the node renews it."
            );
        }

        // A restored backup has no key for the node that was its only manager, and has got a certificate since.
        return node.KeyHash == known.KeyHash || node is { KeyHash: null, IsManager: false }
            ? new NodeAuthenticationResult.AuthenticatedNode(id, issuer, known.KeyHash)
            : new NodeAuthenticationResult.AuthenticationFailed(
                $"This certificate does not match the current key of node {node.Name}."
            );
    }

    /// <summary>The identifier of a key: SHA-256 of the public key, hexadecimal.</summary>
    public static string ComputeKeyHash(PublicKey key) => StableHash.ComputeSha256Hex(key.ExportSubjectPublicKeyInfo());

    // A replaced machine can get its place back by another replacement.
    private static bool IsRevoked(Snapshot state, NodeId id, string key) =>
        state.Find(id)?.KeyHash != key
        && state.Settings.RevokedNodes?.Any(node => node.Id == id && node.KeyHash == key) is true;

    // The handshake has proved that the caller has the key of a current member.
    private static bool IsRenewal(Node node, VerifiedCertificate certificate, string? path) =>
        node.KeyHash == certificate.KeyHash
        && (path == ManagerLinkProtocol.LeaderPath || path == $"/v1/link/{node.Id}/renew");

    private VerifiedCertificate Check(X509Certificate2 certificate)
    {
        var issuer = authority.Keys.FindNodeIssuer(certificate);
        var name = certificate.GetNameInfo(X509NameType.SimpleName, forIssuer: false);
        return new VerifiedCertificate(
            issuer is not null && RandomId.TryParse(name, out var id) ? new NodeId(id) : null,
            issuer,
            ComputeKeyHash(certificate.PublicKey),
            new DateTimeOffset(certificate.NotBefore.ToUniversalTime(), TimeSpan.Zero),
            new DateTimeOffset(certificate.NotAfter.ToUniversalTime(), TimeSpan.Zero)
        );
    }

    private sealed record VerifiedCertificate(
        NodeId? Node,
        string? Issuer,
        string KeyHash,
        DateTimeOffset From,
        DateTimeOffset Until
    )
    {
        public bool IsValidAt(DateTimeOffset now) => From <= now && now < Until;
    }
}

/// <summary>The result of checking a client certificate. A closed set: the constructor is private.</summary>
internal abstract record NodeAuthenticationResult
{
    private NodeAuthenticationResult() { }

    /// <param name="Authority">Fingerprint of the CA that issued the certificate.</param>
    public sealed record AuthenticatedNode(NodeId Node, string Authority, string KeyHash) : NodeAuthenticationResult;

    /// <param name="Reason">The message shown to the operator of the node.</param>
    public sealed record AuthenticationFailed(string Reason) : NodeAuthenticationResult;

    /// <inheritdoc cref="RevokedNode"/>
    public sealed record Revoked(string Reason) : NodeAuthenticationResult;
}
