using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Gantry.Model.Certificates;
using Gantry.Model.Ids;

namespace Gantry.Manager.Crypto;

/// <summary>
/// The CA that signs, and the previous one until every node has switched. Immutable: replaced only as a whole.
/// </summary>
/// <param name="Issuing">The issuing CA certificate, including its private key.</param>
/// <param name="Before">The CA that is being replaced, still accepted; its private key is already deleted.</param>
/// <param name="CrossSigned">
/// The public key of <paramref name="Issuing"/>, signed by the previous CA: clients that trust only the previous CA can
/// still verify certificates with it, even after that CA is no longer accepted, and learn of the new one.
/// </param>
internal sealed record ClusterCaKeys(
    X509Certificate2 Issuing,
    X509Certificate2? Before = null,
    X509Certificate2? CrossSigned = null
)
{
    private const string Name = "CN=Gantry cluster CA";
    private const string ServerAuthOid = "1.3.6.1.5.5.7.3.1";
    private const string ClientAuthOid = "1.3.6.1.5.5.7.3.2";
    private static readonly TimeSpan AuthorityLifetime = TimeSpan.FromDays(3650);

    /// <summary>SHA-256 of the certificate, 64 hexadecimal digits.</summary>
    public string Fingerprint => Fingerprints[0];

    /// <summary>The accepted CAs, the current one first.</summary>
    public IReadOnlyList<X509Certificate2> Accepted { get; } = Before is null ? [Issuing] : [Issuing, Before];

    /// <summary>Fingerprints of the accepted CAs, in the same order.</summary>
    public IReadOnlyList<string> Fingerprints { get; } = GetFingerprints(Issuing, Before);

    /// <summary>
    /// The fingerprints separated by commas: sent in responses to heartbeats, so formatted only once.
    /// </summary>
    public string AllFingerprints { get; } = string.Join(',', GetFingerprints(Issuing, Before));

    public static string GetFingerprint(X509Certificate2 authority) => StableHash.ComputeSha256Hex(authority.RawData);

    /// <summary>Creates a self-signed CA, ECDSA P-256, valid for ten years.</summary>
    public static ClusterCaKeys Create(DateTimeOffset now)
    {
        using var keyPair = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return new ClusterCaKeys(
            CreateAuthorityRequest(keyPair)
                .CreateSelfSigned(now - ClusterCertificateAuthority.BackdateMargin, now + AuthorityLifetime)
        );
    }

    /// <summary>
    /// Creates a new CA, cross-signed by this one. Both have the same name, so that the intermediate certificate counts
    /// as self-issued (RFC 5280, 6.1): with any other name it would violate the path length of the previous CA, which
    /// allows no intermediates.
    /// </summary>
    public ClusterCaKeys CreateSuccessor(DateTimeOffset now)
    {
        var created = Create(now).Issuing;
        using var keyPair = created.GetECDsaPrivateKey()
            ?? throw new InvalidOperationException("The new CA certificate has no private key.");
        var request = CreateAuthorityRequest(keyPair);
        request.CertificateExtensions.Add(CreateAuthorityKeyIdentifier(Issuing));
        return new ClusterCaKeys(created, WithoutPrivateKey(Issuing), Sign(request, now, AuthorityLifetime));
    }

    public ClusterCaKeys WithoutBefore() => new(Issuing, null, CrossSigned);

    /// <summary>A certificate for this server's API.</summary>
    public X509Certificate2 IssueServer(
        IEnumerable<string> names,
        IEnumerable<IPAddress> addresses,
        DateTimeOffset now
    ) => IssueForHost(names, addresses, [ServerAuthOid], ClusterCertificateAuthority.ServerLifetime, now);

    /// <summary>A certificate for an etcd member, which is both server and client of the others.</summary>
    public X509Certificate2 IssuePeer(IReadOnlyList<string> hosts, DateTimeOffset now) =>
        IssueForHost(
            hosts.Where(host => !IPAddress.IsValid(host)),
            hosts.Where(host => IPAddress.IsValid(host)).Select(IPAddress.Parse),
            [ServerAuthOid, ClientAuthOid],
            AuthorityLifetime,
            now
        );

    private X509Certificate2 IssueForHost(
        IEnumerable<string> names,
        IEnumerable<IPAddress> addresses,
        string[] uses,
        TimeSpan lifetime,
        DateTimeOffset now
    )
    {
        using var keyPair = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var alternatives = new SubjectAlternativeNameBuilder();
        foreach (var name in names.Distinct(StringComparer.OrdinalIgnoreCase))
            alternatives.AddDnsName(name);
        foreach (var address in addresses.Distinct())
            alternatives.AddIpAddress(address);
        var request = CreateRequest("gantry-server", new PublicKey(keyPair), uses);
        request.CertificateExtensions.Add(alternatives.Build());
        using var issued = Sign(request, now, lifetime);
        return issued.CopyWithPrivateKey(keyPair);
    }

    /// <summary>
    /// Issues a certificate that identifies a node. The name is set by the cluster: only the key is taken from the
    /// request.
    /// </summary>
    public X509Certificate2 IssueNode(PublicKey key, NodeId node, TimeSpan lifetime, DateTimeOffset now) =>
        Sign(CreateRequest(node.ToString(), key, ClientAuthOid), now, lifetime);

    /// <summary>
    /// Finds the CA that issued a node's certificate. The caller must check whether it is currently valid and not
    /// revoked.
    /// </summary>
    /// <returns>The CA's fingerprint; null when none of the accepted CAs issued it.</returns>
    public string? FindNodeIssuer(X509Certificate2 certificate) =>
        Accepted.FirstOrDefault(authority => HasIssuedToNode(authority, certificate)) is { } issuer
            ? GetFingerprint(issuer)
            : null;

    // Check one CA at a time: if two have the same name, a certificate without an authority key identifier is matched
    // by name only.
    private static bool HasIssuedToNode(X509Certificate2 authority, X509Certificate2 certificate)
    {
        using var chain = new X509Chain { ChainPolicy = ClusterCertificateValidator.CreatePolicy([authority]) };
        chain.ChainPolicy.ApplicationPolicy.Add(new Oid(ClientAuthOid));

        // Validity is checked against the manager's own clock, and reported separately from a foreign signature.
        chain.ChainPolicy.VerificationFlags = X509VerificationFlags.IgnoreNotTimeValid;
        return chain.Build(certificate);
    }

    private static IReadOnlyList<string> GetFingerprints(X509Certificate2 issuing, X509Certificate2? before) =>
        before is null ? [GetFingerprint(issuing)] : [GetFingerprint(issuing), GetFingerprint(before)];

    private static X509Certificate2 WithoutPrivateKey(X509Certificate2 certificate) =>
        X509CertificateLoader.LoadCertificate(certificate.RawData);

    private static CertificateRequest CreateAuthorityRequest(ECDsa keyPair)
    {
        var request = new CertificateRequest(Name, keyPair, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, true, 0, true));
        request.CertificateExtensions.Add(
            new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, true)
        );
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, false));
        return request;
    }

    private static X509AuthorityKeyIdentifierExtension CreateAuthorityKeyIdentifier(X509Certificate2 authority) =>
        X509AuthorityKeyIdentifierExtension.CreateFromCertificate(
            authority,
            includeKeyIdentifier: true,
            includeIssuerAndSerial: false
        );

    private CertificateRequest CreateRequest(string name, PublicKey key, params string[] uses)
    {
        var request = new CertificateRequest(new X500DistinguishedName($"CN={name}"), key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(false, false, 0, true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, true));
        request.CertificateExtensions.Add(
            new X509EnhancedKeyUsageExtension([.. uses.Select(use => new Oid(use))], false)
        );
        request.CertificateExtensions.Add(CreateAuthorityKeyIdentifier(Issuing));
        return request;
    }

    // Not valid before the CA itself, which may start later than expected if the clock was ahead when it was created.
    // Nor beyond its end.
    private X509Certificate2 Sign(CertificateRequest request, DateTimeOffset now, TimeSpan lifetime)
    {
        var (first, last) = (new DateTimeOffset(Issuing.NotBefore), new DateTimeOffset(Issuing.NotAfter));
        var (from, until) = (now - ClusterCertificateAuthority.BackdateMargin, now + lifetime);
        return request.Create(
            Issuing,
            from > first ? from : first,
            until < last ? until : last,
            RandomNumberGenerator.GetBytes(16)
        );
    }
}
