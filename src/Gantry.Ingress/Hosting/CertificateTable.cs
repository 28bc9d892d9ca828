using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Gantry.Http;
using Gantry.Model.Ingress;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace Gantry.Ingress.Hosting;

/// <summary>
/// Finds the certificate for a host name: an exact one before a wildcard. Replaced as a whole with each configuration.
/// </summary>
internal sealed class CertificateTable
{
    private volatile IReadOnlyDictionary<string, LoadedCertificate> _byHost =
        new Dictionary<string, LoadedCertificate>();

    private volatile Dictionary<string, TlsAlpnChallengeCertificate> _challengeCertificates = [];

    /// <summary>TLS options for a listener: the certificate is selected for each connection.</summary>
    public TlsHandshakeCallbackOptions Handshakes =>
        new() { OnConnection = context => ValueTask.FromResult(SelectOptions(context)) };

    /// <summary>The TLS options for HTTP/3, which ACME servers do not use.</summary>
    public TlsHandshakeCallbackOptions QuicHandshakes =>
        new()
        {
            OnConnection = context => new ValueTask<SslServerAuthenticationOptions>(
                CreateOptions(GetServerName(context), [SslApplicationProtocol.Http3])
            ),
        };

    /// <summary>Certificates that cannot be read are left out; the manager checks them before it stores them.</summary>
    public void Use(IReadOnlyList<IngressCertificate> certificates, IReadOnlyList<AcmeChallenge> challenges)
    {
        _challengeCertificates = challenges
            .Where(c => c.TlsHost is not null)
            .DistinctBy(c => c.TlsHost)
            .ToDictionary(c => c.TlsHost!, c => new TlsAlpnChallengeCertificate(c), StringComparer.OrdinalIgnoreCase);
        var before = _byHost.Values.DistinctBy(s => s.Pem).ToDictionary(s => s.Pem);
        var next = new Dictionary<string, LoadedCertificate>(StringComparer.Ordinal);
        foreach (var certificate in certificates.Where(c => c.Pem is not null))
        {
            var presented = before.GetValueOrDefault(certificate.Pem!)
                ?? new LoadedCertificate(certificate.Pem!, CreateContext(certificate.Pem!));
            foreach (var host in certificate.Hosts)
                next.TryAdd(host, presented);
        }

        _byHost = next;
    }

    // .NET decodes an international name, which certificates have in its ASCII form.
    private static string GetServerName(TlsHandshakeCallbackContext context) =>
        new HostString(context.ClientHelloInfo.ServerName).ToUriComponent();

    private SslServerAuthenticationOptions SelectOptions(TlsHandshakeCallbackContext context)
    {
        var host = GetServerName(context);
        var hello = ClientHello.FromConnection(context.Connection);
        if (hello.IsAcmeChallenge && _challengeCertificates.TryGetValue(host, out var challenge))
            return challenge.Options;
        var options = CreateOptions(host, [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11]);
        return TlsServerPolicy.Apply(options, hello.OffersTls13);
    }

    private SslServerAuthenticationOptions CreateOptions(string host, List<SslApplicationProtocol> protocols) =>
        new()
        {
            ServerCertificateContext = Find(host)
                ?? throw new AuthenticationException("There is no certificate for this host."),
            ApplicationProtocols = protocols,
        };

    private SslStreamCertificateContext? Find(string host)
    {
        var (name, known) = (IngressHostNameNormalizer.Normalize(host), _byHost);
        var dot = name.IndexOf('.', StringComparison.Ordinal);
        return
            known.TryGetValue(name, out var presented)
            || (dot > 0 && known.TryGetValue($"*{name[dot..]}", out presented))
            || known.TryGetValue("*", out presented)
            ? presented.Context
            : null;
    }

    private static SslStreamCertificateContext CreateContext(string pem)
    {
        var chain = new X509Certificate2Collection();
        chain.ImportFromPem(pem);
        return SslStreamCertificateContext.Create(
            X509Certificate2.CreateFromPem(pem, pem),
            [.. chain.Skip(1)],
            offline: true
        );
    }

    private sealed record LoadedCertificate(string Pem, SslStreamCertificateContext Context);
}
