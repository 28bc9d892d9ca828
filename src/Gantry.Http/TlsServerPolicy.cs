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
    private static readonly CipherSuitesPolicy Tls12Suites = new([
        TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,
        TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
        TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,
        TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,
        TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256,
        TlsCipherSuite.TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
    ]);

    /// <summary>Sets the version and the suites for one client.</summary>
    /// <returns><paramref name="options"/></returns>
    public static SslServerAuthenticationOptions Apply(SslServerAuthenticationOptions options, SslClientHelloInfo hello)
    {
        // With a list of suites, .NET resumes no session (findings/sslstream-cipher-policy-ends-resumption.sh).
        // TLS 1.3 has no weak suites, so it needs no list.
        var hasTls13 = hello.SslProtocols.HasFlag(SslProtocols.Tls13);
        options.EnabledSslProtocols = hasTls13 ? SslProtocols.Tls13 : SslProtocols.Tls12;
        options.CipherSuitesPolicy = hasTls13 ? null : Tls12Suites;
        return options;
    }
}
