using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Gantry.Testing;

/// <summary>Self-signed certificates with their keys.</summary>
internal static class TestCertificate
{
    public static Gantry.Model.Api.PutCertificateRequest Create(string host, int days = 30)
    {
        using var keyPair = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(host);
        var request = new CertificateRequest($"CN={host}", keyPair, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(names.Build());
        var now = TimeProvider.System.GetUtcNow();
        using var created = request.CreateSelfSigned(now.AddDays(-60), now.AddDays(days));
        return new Gantry.Model.Api.PutCertificateRequest(
            created.ExportCertificatePem(),
            keyPair.ExportPkcs8PrivateKeyPem()
        );
    }
}
