using System.Security.Cryptography.X509Certificates;
using Gantry.Model.Certificates;
using Gantry.Model.Ids;

namespace Gantry.Worker.Session.Https;

/// <summary>The node's own credentials, and the CAs and addresses of its managers.</summary>
/// <param name="Name">The node's name in the cluster.</param>
/// <param name="Certificate">The node's certificate, including its private key.</param>
/// <param name="Authorities">CAs that may have signed a manager's certificate, the current one first.</param>
/// <param name="Managers">The managers' addresses, <c>https://host:port</c>.</param>
internal sealed record NodeCredentials(
    NodeId Id,
    string Name,
    string ClusterId,
    X509Certificate2 Certificate,
    X509Certificate2Collection Authorities,
    IReadOnlyList<string> Managers
)
{
    /// <summary>
    /// When the certificate was issued. It is valid from one day earlier, for clocks that are behind.
    /// </summary>
    public required DateTimeOffset IssuedAt { get; init; }

    /// <summary>When to request the next certificate: after two thirds of this one's lifetime.</summary>
    public DateTimeOffset RenewAt =>
        IssuedAt + ((new DateTimeOffset(Certificate.NotAfter.ToUniversalTime()) - IssuedAt) * 2 / 3);

    /// <summary>SHA-256 of each CA, in order, separated by commas.</summary>
    public string Fingerprints { get; } =
        string.Join(',', Authorities.Select(a => StableHash.ComputeSha256Hex(a.RawData)));

    /// <summary>Whether the node's certificate was issued by the current CA.</summary>
    public bool IsOfNewest { get; } = Authorities.Count > 0 && IsIssuedBy(Authorities[0], Certificate);

    /// <summary>Returns the addresses to try, in order: those of the known managers, then the fallback.</summary>
    public List<string> GetAddresses(Uri? fallback) =>
        [.. Managers.Union(fallback is null ? [] : [fallback.GetLeftPart(UriPartial.Authority)])];

    /// <summary>Whether a CA of the cluster has issued the certificate. It may have expired, or be that of a removed node.</summary>
    public bool IsFromCluster(X509Certificate2 certificate) =>
        Authorities.Any(authority => IsIssuedBy(authority, certificate));

    // The old and the new CA have the same name: only the signature tells them apart.
    private static bool IsIssuedBy(X509Certificate2 authority, X509Certificate2 certificate)
    {
        using var chain = new X509Chain { ChainPolicy = ClusterCertificateValidator.CreatePolicy([authority]) };
        chain.ChainPolicy.VerificationFlags = X509VerificationFlags.IgnoreNotTimeValid;
        return chain.Build(certificate);
    }

    /// <summary>A certificate that was issued while a clock was ahead is not valid yet.</summary>
    public bool IsValidAt(DateTimeOffset now) => Certificate.NotBefore <= now && now < Certificate.NotAfter;
}
