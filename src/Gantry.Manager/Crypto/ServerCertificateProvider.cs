using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Gantry.Http;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace Gantry.Manager.Crypto;

/// <summary>
/// The certificate that this server presents: a new one at every start, and without a restart after two thirds of its
/// lifetime or when the CA changes. The next connection triggers the renewal, so there is no timer that could be
/// missed.
/// </summary>
internal sealed class ServerCertificateProvider(
    ClusterCertificateAuthority authority,
    IReadOnlyList<string> names,
    IReadOnlyList<IPAddress> addresses,
    TimeProvider time
)
{
    private readonly Lock _lock = new();
    private IssuedServerCertificate? _presented;

    /// <summary>Returns the user's own certificate for the name that a client asks for, or null.</summary>
    public Func<string, SslStreamCertificateContext?> FindOther { get; init; } = static _ => null;

    /// <summary>TLS options for a listener: the certificate is selected for each connection.</summary>
    public TlsHandshakeCallbackOptions Handshakes =>
        new()
        {
            OnConnection = connection => new ValueTask<SslServerAuthenticationOptions>(
                TlsServerPolicy.Apply(CreateOptions(connection.ClientHelloInfo.ServerName))
            ),
        };

    /// <summary>The current certificate; never one that is about to expire. Thread-safe.</summary>
    public SslStreamCertificateContext GetCurrent()
    {
        var now = time.GetUtcNow();
        lock (_lock)
        {
            // If the clock was set back, the current time may be before the start of validity.
            if (
                _presented is null
                || !ReferenceEquals(_presented.Keys, authority.Keys)
                || now >= _presented.RenewAt
                || now < _presented.IssuedAt - ClusterCertificateAuthority.BackdateMargin
            )
                _presented = Issue(now);
            return _presented.Context;
        }
    }

    private SslServerAuthenticationOptions CreateOptions(string serverName) =>
        new()
        {
            ServerCertificateContext = FindOther(serverName) ?? GetCurrent(),
            ApplicationProtocols = [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11],

            // Requested here, but checked with each request: a node with an invalid certificate gets a response
            // that says why, which a failed handshake cannot. Users connect without one.
            ClientCertificateRequired = true,
            CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
                DisableCertificateDownloads = true,
            },
#pragma warning disable CA5359 // This end is the server; NodeAuthenticator checks.
            RemoteCertificateValidationCallback = static (_, _, _, _) => true,
#pragma warning restore CA5359
        };

    // The previous certificate is not disposed: new connections may still be using it.
    private IssuedServerCertificate Issue(DateTimeOffset now)
    {
        var keys = authority.Keys;
        var certificate = keys.IssueServer(names, addresses, now);

        // Clients that only trust the previous CA need the cross-signed certificate to verify the chain.
        X509Certificate2Collection way = keys.CrossSigned is { } crossSigned ? [crossSigned] : [];
        return new IssuedServerCertificate(
            keys,
            SslStreamCertificateContext.Create(certificate, way, offline: true),
            now,
            now + (ClusterCertificateAuthority.ServerLifetime * 2 / 3)
        );
    }

    private sealed record IssuedServerCertificate(
        ClusterCaKeys Keys,
        SslStreamCertificateContext Context,
        DateTimeOffset IssuedAt,
        DateTimeOffset RenewAt
    );
}
