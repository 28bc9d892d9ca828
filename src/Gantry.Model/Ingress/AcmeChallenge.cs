namespace Gantry.Model.Ingress;

/// <summary>An ACME challenge and its response.</summary>
/// <param name="Token">The last part of the path that the ACME server asks for.</param>
/// <param name="Answer">The key authorization (RFC 8555, 8.1).</param>
public sealed record AcmeChallenge(string Token, string Answer)
{
    /// <summary>
    /// The host whose certificate must contain the answer (TLS-ALPN-01, RFC 8737). Null: the server asks over HTTP.
    /// </summary>
    public string? TlsHost { get; init; }
}
