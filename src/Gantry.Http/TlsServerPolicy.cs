using System.Net.Security;
using System.Security.Authentication;

namespace Gantry.Http;

/// <summary>
/// The TLS versions and cipher suites of all listeners. They are set explicitly, or the machine's OpenSSL settings would
/// decide.
/// source: the "intermediate" configuration of https://wiki.mozilla.org/Security/Server_Side_TLS, without DHE
/// </summary>
public static class TlsServerPolicy
{
    private static readonly CipherSuitesPolicy Suites = new([
        TlsCipherSuite.TLS_AES_128_GCM_SHA256,
        TlsCipherSuite.TLS_AES_256_GCM_SHA384,
        TlsCipherSuite.TLS_CHACHA20_POLY1305_SHA256,
        TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,
        TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
        TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,
        TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,
        TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256,
        TlsCipherSuite.TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
    ]);

    /// <summary>Sets the versions and the suites for one client.</summary>
    /// <param name="offersTls13">True if that is known of the client, which can then resume its sessions.</param>
    /// <returns><paramref name="options"/></returns>
    public static SslServerAuthenticationOptions Apply(SslServerAuthenticationOptions options, bool offersTls13 = false)
    {
        // With a list of suites, .NET resumes no session (findings/sslstream-cipher-policy-ends-resumption.sh).
        // TLS 1.3 has no weak suites, so it needs no list.
        options.EnabledSslProtocols = offersTls13 ? SslProtocols.Tls13 : SslProtocols.Tls12 | SslProtocols.Tls13;
        options.CipherSuitesPolicy = offersTls13 ? null : Suites;
        return options;
    }
}
