using System.Security.Cryptography.X509Certificates;

namespace Gantry.Model.Certificates;

/// <summary>Verifies certificates of a cluster: only against its own CAs, and without network access.</summary>
public static class ClusterCertificateValidator
{
    /// <returns>
    /// A new policy that the caller may modify, for example to set the required key usage or verification time.
    /// </returns>
    public static X509ChainPolicy CreatePolicy(X509Certificate2Collection authorities)
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        policy.CustomTrustStore.AddRange(authorities);
        return policy;
    }
}
