using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Gantry.SystemTests.Ingress;

/// <summary>A certificate for a proxy under test, and its key, both PEM.</summary>
internal sealed record SelfSignedCertificate(string Chain, string Key)
{
    public static SelfSignedCertificate Create(params string[] hosts)
    {
        using var keyPair = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var names = new SubjectAlternativeNameBuilder();
        foreach (var host in hosts)
            names.AddDnsName(host);
        var request = new CertificateRequest($"CN={hosts[0]}", keyPair, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(names.Build());
        using var created = request.CreateSelfSigned(
            TimeProvider.System.GetUtcNow().AddDays(-1),
            TimeProvider.System.GetUtcNow().AddDays(1)
        );
        return new SelfSignedCertificate(
            $"{created.ExportCertificatePem()}\n",
            $"{keyPair.ExportPkcs8PrivateKeyPem()}\n"
        );
    }
}
