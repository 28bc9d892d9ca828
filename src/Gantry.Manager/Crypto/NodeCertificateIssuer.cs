using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Gantry.Model.Ids;

namespace Gantry.Manager.Crypto;

/// <summary>Validates certificate signing requests of machines and issues their certificates.</summary>
/// <param name="lifetime">How long a certificate is valid.</param>
internal sealed class NodeCertificateIssuer(
    ClusterCertificateAuthority authority,
    Func<TimeSpan> lifetime,
    TimeProvider time
)
{
    /// <returns>Null when the text is not a signing request, or was not signed with its own key.</returns>
    public static string? ComputeKeyHash(string pem) =>
        TryRead(pem) is { } key ? NodeAuthenticator.ComputeKeyHash(key) : null;

    /// <returns>The certificate, PEM.</returns>
    public string Issue(string pem, NodeId node)
    {
        var key = TryRead(pem) ?? throw new InvalidOperationException("The certificate signing request is invalid.");
        using var certificate = authority.IssueNode(key, node, lifetime(), time.GetUtcNow());
        return certificate.ExportCertificatePem();
    }

    private static PublicKey? TryRead(string pem)
    {
        try
        {
            var request = CertificateRequest.LoadSigningRequestPem(pem, HashAlgorithmName.SHA256);
            return request.PublicKey.GetECDsaPublicKey() is { KeySize: 256 } ? request.PublicKey : null;
        }
        catch (Exception ex) when (ex is CryptographicException or ArgumentException)
        {
            return null;
        }
    }
}
