using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Gantry.Model.Threading;
using Gantry.Wire;
using Gantry.Worker.Session.Https;

namespace Gantry.Doctor;

/// <summary>Connects to a manager as a worker would, without sending any secret.</summary>
/// <param name="known">The node's certificate and CAs; null if this machine has none yet.</param>
internal sealed class ManagerProbe(Uri manager, NodeCredentials? known, TimeProvider time)
{
    private const int MaxCaBundleBytes = 64 * 1024;
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    private bool? _isTrusted;

    private string Address => manager.ToString().TrimEnd('/');

    public async Task<ManagerProbeResult> ReadAsync(CancellationToken ct)
    {
        try
        {
            return await TimeoutRunner.RunAsync(RequestTimeout, time, QueryAsync, ct);
        }
        catch (TimeoutException)
        {
            return new ManagerProbeResult(
                Address,
                $"{Address} did not respond within {RequestTimeout.TotalSeconds:0} s.",
                IsTrusted: null
            );
        }
        catch (Exception ex) when (ex is HttpRequestException or IOException)
        {
            return _isTrusted == false
                ? new ManagerProbeResult(Address, null, IsTrusted: false)
                : new ManagerProbeResult(
                    Address,
                    $"Cannot reach {Address}: {GetInnermostException(ex).Message}",
                    IsTrusted: null
                );
        }
    }

    private async Task<ManagerProbeResult> QueryAsync(CancellationToken ct)
    {
        using var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            ConnectTimeout = RequestTimeout,
            SslOptions = CreateTlsOptions(),
        };
        using var client = new HttpClient(handler) { BaseAddress = manager };
        using var request = new HttpRequestMessage(HttpMethod.Get, "/v1/link/authority")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        using var response = await client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, ct);
        var difference = response.Headers.Date is { } there ? there - time.GetUtcNow() : (TimeSpan?)null;
        return new ManagerProbeResult(
            Address,
            null,
            known is null ? null : _isTrusted,
            known is null ? await ReadAuthorityAsync(response, ct) : null,
            difference,
            known is null ? null : await FindRefusalAsync(known, ct)
        );
    }

    // Any request that needs a node's certificate and no session will do.
    private async Task<string?> FindRefusalAsync(NodeCredentials credentials, CancellationToken ct)
    {
        using var connection = new ManagerDialer(time).Connect(Address, credentials);
        try
        {
            await using var names = await connection.ListenAsync($"/v1/link/{credentials.Id}/names", ct);
            return null;
        }
        catch (WorkerConnectionException ex)
        {
            return ex.IsRefused ? ex.Message : null;
        }
    }

    private SslClientAuthenticationOptions CreateTlsOptions()
    {
        // Without a known CA the other side is not authenticated: its fingerprint is shown to the user, and nothing is
        // sent.
        var options = known is null
            ? new SslClientAuthenticationOptions()
            : ManagerCertificateValidator.CreateOptions(known.Authorities, own: null, time);
        var validate = options.RemoteCertificateValidationCallback;
        options.RemoteCertificateValidationCallback = (sender, certificate, chain, errors) =>
        {
            _isTrusted = validate?.Invoke(sender, certificate, chain, errors);
            return known is null || _isTrusted == true;
        };
        return options;
    }

    private static async Task<string?> ReadAuthorityAsync(HttpResponseMessage response, CancellationToken ct)
    {
        var bytes = new byte[MaxCaBundleBytes];
        await using var body = await response.Content.ReadAsStreamAsync(ct);
        var length = await body.ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false, ct);
        var presented = new X509Certificate2Collection();
        try
        {
            presented.ImportFromPem(Encoding.ASCII.GetString(bytes, 0, length));
        }
        catch (CryptographicException)
        {
            return null;
        }

        return presented is [var first, ..] ? Convert.ToHexStringLower(SHA256.HashData(first.RawData)) : null;
    }

    private static Exception GetInnermostException(Exception failure) =>
        failure.InnerException is { } inner ? GetInnermostException(inner) : failure;
}
