using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Gantry.Client;
using Gantry.Model.Certificates;
using Gantry.Model.Ids;
using Gantry.Model.Users;

namespace Gantry.Cli.Client;

/// <summary>
/// Detects that the cluster's CA was replaced: the server's certificate is from a new CA, cross-signed by the known
/// one. The connection is trusted, so the new CA is fetched over it and saved for the time when the old one no longer
/// vouches for it.
/// </summary>
internal static class CaReplacementDetector
{
    private const int MaxCaBundleBytes = 64 * 1024;

    /// <param name="pem">The known CAs.</param>
    public static bool IsOfAnother(X509Certificate2 server, string pem)
    {
        if (GetIssuerKeyId(server) is not { } issuer)
            return false;
        var known = new X509Certificate2Collection();
        known.ImportFromPem(pem);
        return known.All(authority =>
            GetSubjectKeyId(authority) is { } key && !key.AsSpan().SequenceEqual(issuer.Span)
        );
    }

    /// <param name="connection">A separate connection to the same server, verified in the same way.</param>
    /// <param name="token">The token for which the server is asked to vouch.</param>
    /// <returns>
    /// The CA of the server's certificate. Null if the server did not return it; the next command asks again.
    /// </returns>
    public static async Task<PresentedAuthority?> FindAsync(
        Stream connection,
        string host,
        X509Certificate2 server,
        CredentialId? token,
        CancellationToken ct
    )
    {
        try
        {
            using var request = HttpExchange.CreateRequest(
                new ApiRequest<Stream>(HttpMethod.Get, "/v1/link/authority"),
                host
            );
            if (token is not null)
                request.Headers.Add(ClusterLocator.TokenHeader, $"{token}");
            await using var answer = await HttpExchange.SendAsync(connection, request, ct);
            var bytes = new byte[MaxCaBundleBytes];
            var length = await answer.Body.ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false, ct);
            var presented = new X509Certificate2Collection();
            if (answer.Response.IsSuccessStatusCode)
                presented.ImportFromPem(Encoding.ASCII.GetString(bytes, 0, length));
            if (presented.FirstOrDefault(authority => HasSigned(authority, server)) is not { } issuer)
                return null;
            return new PresentedAuthority(
                issuer.ExportCertificatePem(),
                StableHash.ComputeSha256Hex(issuer.RawData),
                answer.FindHeader(ClusterLocator.ProofHeader)
            );
        }
        catch (Exception ex) when (ex is IOException or CryptographicException)
        {
            return null;
        }
    }

    private static bool HasSigned(X509Certificate2 authority, X509Certificate2 server)
    {
        using var chain = new X509Chain { ChainPolicy = ClusterCertificateValidator.CreatePolicy([authority]) };
        return chain.Build(server);
    }

    private static ReadOnlyMemory<byte>? GetIssuerKeyId(X509Certificate2 certificate) =>
        certificate.Extensions.OfType<X509AuthorityKeyIdentifierExtension>().FirstOrDefault()?.KeyIdentifier;

    private static byte[]? GetSubjectKeyId(X509Certificate2 authority) =>
        authority
            .Extensions.OfType<X509SubjectKeyIdentifierExtension>()
            .FirstOrDefault()
            ?.SubjectKeyIdentifierBytes.ToArray();
}
