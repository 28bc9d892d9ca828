using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Gantry.Model.Certificates;

namespace Gantry.SystemTests.Testing;

/// <summary>Sends HTTPS requests to a server's ingress for host names that are not in DNS.</summary>
internal static class SecureClient
{
    /// <returns>A certificate for the host, valid for a month, and its key, both as PEM.</returns>
    public static (string Certificate, string Key) SelfSigned(string host)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var (request, names) = (
            new CertificateRequest($"CN={host}", key, HashAlgorithmName.SHA256),
            new SubjectAlternativeNameBuilder()
        );
        names.AddDnsName(host);
        request.CertificateExtensions.Add(names.Build());
        using var certificate = request.CreateSelfSigned(
            TimeProvider.System.GetUtcNow().AddDays(-1),
            TimeProvider.System.GetUtcNow().AddDays(30)
        );
        return (certificate.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem());
    }

    /// <param name="authority">PEM of the only CA that it trusts.</param>
    public static SocketsHttpHandler Trusting(string authority) =>
        new()
        {
            UseProxy = false,
            SslOptions =
            {
                CertificateChainPolicy = ClusterCertificateValidator.CreatePolicy([
                    X509Certificate2.CreateFromPem(authority),
                ]),
            },
        };

    /// <param name="authority">As for <see cref="Trusting"/>.</param>
    /// <returns>The body, or why there is none.</returns>
    public static async Task<string> GetAsync(
        ServerProcess server,
        string host,
        string path,
        string authority,
        CancellationToken ct
    )
    {
        using var handler = Trusting(authority);
        handler.ConnectCallback = ConnectAsync;
        using var http = new HttpClient(handler);
        try
        {
            return (await http.GetStringAsync(new Uri($"https://{host}{path}"), ct)).TrimEnd();
        }
        catch (HttpRequestException ex)
        {
            return ex.Message;
        }

        async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken token)
        {
            var client = new TcpClient();
            await client.ConnectAsync("127.0.0.1", server.IngressTls.Port, token);
            return client.GetStream();
        }
    }
}
