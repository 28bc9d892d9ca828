using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Gantry.Manager.Crypto;
using Gantry.Model.Certificates;

namespace Gantry.Manager.Features.Apps.Ingress;

/// <summary>Makes and reads certificates for web servers. ECDSA P-256.</summary>
internal static class IngressCertificateFactory
{
    private const string ServerAuthOid = "1.3.6.1.5.5.7.3.1";
    private static readonly TimeSpan AuthorityLifetime = TimeSpan.FromDays(3650);
    private static readonly TimeSpan Lifetime = TimeSpan.FromDays(90);

    /// <summary>Creates a CA for the cluster's own certificates.</summary>
    public static StoredIngressCertificate CreateAuthority(DataKeyCipher cipher, DateTimeOffset now)
    {
        using var keyPair = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=Gantry ingress CA", keyPair, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, true, 0, true));
        request.CertificateExtensions.Add(
            new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, true)
        );
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, false));
        using var created = request.CreateSelfSigned(
            now - ClusterCertificateAuthority.BackdateMargin,
            now + AuthorityLifetime
        );
        return Read(
            new StoredIngressCertificate(
                GeneratedIngressCertificateNames.Authority,
                IngressCertificateSource.Authority,
                now
            ),
            created.ExportCertificatePem(),
            keyPair.ExportPkcs8PrivateKeyPem(),
            cipher
        );
    }

    /// <summary>Creates a certificate signed by the CA, for the next version of one that may exist.</summary>
    public static StoredIngressCertificate Sign(
        StoredIngressCertificate before,
        string host,
        StoredIngressCertificate authority,
        DataKeyCipher cipher,
        DateTimeOffset now
    )
    {
        using var issuer = X509Certificate2.CreateFromPem(
            authority.Chain,
            Encoding.ASCII.GetString(cipher.Open(authority.SealedKey))
        );
        using var keyPair = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = CreateRequest(host, keyPair);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(false, false, 0, true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, true));
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid(ServerAuthOid)], false));
        request.CertificateExtensions.Add(
            X509AuthorityKeyIdentifierExtension.CreateFromCertificate(
                issuer,
                includeKeyIdentifier: true,
                includeIssuerAndSerial: false
            )
        );
        var until = now + Lifetime < authority.ValidUntil ? now + Lifetime : authority.ValidUntil;
        using var signed = request.Create(
            issuer,
            now - ClusterCertificateAuthority.BackdateMargin,
            until,
            RandomNumberGenerator.GetBytes(16)
        );
        return Read(before, signed.ExportCertificatePem(), keyPair.ExportPkcs8PrivateKeyPem(), cipher) with
        {
            UpdatedAt = now,
        };
    }

    /// <summary>Creates a request for a certificate with one name.</summary>
    public static CertificateRequest CreateRequest(string host, ECDsa keyPair)
    {
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(host);

        // The name goes in the extension, because a common name is limited to 64 characters.
        var request = new CertificateRequest(new X500DistinguishedName(""), keyPair, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(names.Build(critical: true));
        return request;
    }

    /// <returns>The next version, with these files.</returns>
    /// <param name="chain">The chain in PEM format, with the leaf certificate first.</param>
    /// <param name="key">The unencrypted private key, in PEM format.</param>
    /// <exception cref="CryptographicException">The chain or key is not valid PEM, or they do not match.</exception>
    /// <exception cref="ArgumentException">The chain or key is not valid PEM, or they do not match.</exception>
    public static StoredIngressCertificate Read(
        StoredIngressCertificate before,
        string chain,
        string key,
        DataKeyCipher cipher
    )
    {
        using var certificate = X509Certificate2.CreateFromPem(chain, key);
        var names = certificate
            .Extensions.OfType<X509SubjectAlternativeNameExtension>()
            .SelectMany(e => e.EnumerateDnsNames())
            .Select(n => n.ToLowerInvariant());
        return before.WithoutFailures() with
        {
            Version = before.Version + 1,
            Hosts = [.. names.Distinct()],
            Chain = chain,
            SealedKey = cipher.Seal(Encoding.ASCII.GetBytes(key)),
            ValidFrom = new DateTimeOffset(certificate.NotBefore.ToUniversalTime()),
            ValidUntil = new DateTimeOffset(certificate.NotAfter.ToUniversalTime()),
            Challenges = [],
            SuggestedRenewAt = null,
        };
    }
}
