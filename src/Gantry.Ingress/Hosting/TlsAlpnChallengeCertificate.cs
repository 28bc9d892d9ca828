using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Gantry.Model.Ingress;

namespace Gantry.Ingress.Hosting;

/// <summary>
/// The certificate by which a host proves to an ACME server that it belongs to this cluster (TLS-ALPN-01, RFC 8737).
/// Browsers never see it.
/// </summary>
internal sealed class TlsAlpnChallengeCertificate(AcmeChallenge challenge)
{
    private const string Identifier = "1.3.6.1.5.5.7.1.31";

    public static readonly SslApplicationProtocol Protocol = new("acme-tls/1");

    private static readonly TimeSpan Lifetime = TimeSpan.FromDays(1);

    // Created lazily: each configuration has new certificates, and most are never requested.
    private readonly Lazy<SslStreamCertificateContext> _certificate = new(() =>
        SslStreamCertificateContext.Create(CreateCertificate(challenge), null, offline: true)
    );

    public SslServerAuthenticationOptions Options =>
        new() { ServerCertificateContext = _certificate.Value, ApplicationProtocols = [Protocol] };

    private static X509Certificate2 CreateCertificate(AcmeChallenge challenge)
    {
        using var keyPair = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(challenge.TlsHost!);
        var request = new CertificateRequest("CN=acme", keyPair, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(names.Build());
        var answer = new System.Formats.Asn1.AsnWriter(System.Formats.Asn1.AsnEncodingRules.DER);
        answer.WriteOctetString(SHA256.HashData(Encoding.ASCII.GetBytes(challenge.Answer)));
        request.CertificateExtensions.Add(new X509Extension(Identifier, answer.Encode(), critical: true));
        var now = TimeProvider.System.GetUtcNow();
        return request.CreateSelfSigned(now - Lifetime, now + Lifetime);
    }
}
