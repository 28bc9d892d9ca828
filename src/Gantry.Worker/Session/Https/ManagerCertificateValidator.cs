using System.Net.Security;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Gantry.Model.Certificates;

namespace Gantry.Worker.Session.Https;

/// <summary>Verifies a manager's certificate: only the cluster's CA is trusted.</summary>
internal static class ManagerCertificateValidator
{
    private static readonly Oid ServerAuthOid = new("1.3.6.1.5.5.7.3.1");

    // Creating a context searches the machine's root certificates, and a node without a leader dials many times a second.
    private static readonly ConditionalWeakTable<X509Certificate2, SslStreamCertificateContext> Contexts = [];

    /// <summary>
    /// TLS options for one connection. The name in the certificate is not checked: the CA signs only managers for this
    /// use, and workers may connect to an address that the manager does not know (NAT, a name in front of several).
    /// </summary>
    /// <param name="own">The node's certificate; null if it has none yet.</param>
    public static SslClientAuthenticationOptions CreateOptions(
        X509Certificate2Collection authorities,
        X509Certificate2? own,
        TimeProvider time
    ) =>
        new()
        {
            ClientCertificateContext = own is null
                ? null
                : Contexts.GetValue(own, certificate =>
                    SslStreamCertificateContext.Create(certificate, null, offline: true)
                ),

            // The context is shared, and a resumed session would not show the manager's current certificate.
            AllowTlsResume = false,
            CertificateChainPolicy = CreatePolicy(authorities),
            RemoteCertificateValidationCallback = (_, _, chain, errors) =>
                (errors & ~SslPolicyErrors.RemoteCertificateNameMismatch) == SslPolicyErrors.None
                && IsValidAt(chain, time.GetUtcNow()),
        };

    private static X509ChainPolicy CreatePolicy(X509Certificate2Collection authorities)
    {
        var policy = ClusterCertificateValidator.CreatePolicy(authorities);
        policy.ApplicationPolicy.Add(ServerAuthOid);

        // The options outlive the moment that a policy could name, so the dates are checked at each handshake.
        policy.VerificationFlags = X509VerificationFlags.IgnoreNotTimeValid;
        return policy;
    }

    private static bool IsValidAt(X509Chain? chain, DateTimeOffset now) =>
        chain is { ChainElements.Count: > 0 }
        && chain.ChainElements.All(link => link.Certificate.NotBefore <= now && now <= link.Certificate.NotAfter);
}
