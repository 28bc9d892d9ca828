using System.Security.Cryptography.X509Certificates;
using Gantry.Model.Certificates;

namespace Gantry.Manager.Features.Apps.Ingress;

/// <summary>The ACME server that issues certificates for <c>tls: auto</c>.</summary>
/// <param name="Email">The contact address for notices from the server; null if there is none.</param>
/// <param name="Roots">
/// The CAs trusted to issue the ACME server's own certificate, in PEM format. Null uses this machine's roots.
/// </param>
internal sealed record AcmeSettings(Uri Directory, string? Email = null, string? Roots = null)
{
    public static readonly Uri LetsEncrypt = new("https://acme-v02.api.letsencrypt.org/directory");

    public HttpClient CreateHttpClient()
    {
        var handler = new SocketsHttpHandler();
        if (Roots is { } pem)
        {
            var roots = new X509Certificate2Collection();
            roots.ImportFromPem(pem);
            handler.SslOptions.CertificateChainPolicy = ClusterCertificateValidator.CreatePolicy([.. roots]);
        }

        return new HttpClient(handler)
        {
            Timeout = TimeSpan.FromSeconds(30),
            DefaultRequestHeaders = { { "User-Agent", "gantry" } },
        };
    }
}
