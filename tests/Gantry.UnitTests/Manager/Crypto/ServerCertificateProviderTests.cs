using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Gantry.Manager.Crypto;
using Gantry.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.Logging;

namespace Gantry.UnitTests.Manager.Crypto;

/// <summary>Tests a real listener as its certificate ages.</summary>
public sealed class ServerCertificateProviderTests : IAsyncLifetime
{
    private readonly ManualTime _time = new();
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gantry-certificate-");
    private WebApplication _listener = null!;
    private ClusterCertificateAuthority _authority = null!;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _authority = ClusterCertificateAuthority.Open(
            EncryptionKeyStore.FromDataDirectory(_folder.FullName),
            _time.GetUtcNow()
        );
        var certificate = new ServerCertificateProvider(_authority, ["localhost"], [IPAddress.Loopback], _time);
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel =>
            kestrel.Listen(IPAddress.Loopback, 0, listen => listen.UseHttps(certificate.Handshakes))
        );
        _listener = builder.Build();
        await _listener.StartAsync(Ct);
    }

    public async ValueTask DisposeAsync()
    {
        await _listener.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task The_certificate_is_renewed_after_two_thirds_of_its_lifetime()
    {
        var first = await FetchCertificateAsync();
        _time.Advance(TimeSpan.FromDays(59));
        var later = await FetchCertificateAsync();
        _time.Advance(TimeSpan.FromDays(2));
        var renewed = await FetchCertificateAsync();

        Assert.Equal(first.SerialNumber, later.SerialNumber);
        Assert.NotEqual(first.SerialNumber, renewed.SerialNumber);
        Assert.Equal(
            _time.GetUtcNow() + TimeSpan.FromDays(90),
            new DateTimeOffset(renewed.NotAfter),
            TimeSpan.FromSeconds(2)
        );
    }

    [Fact]
    public async Task A_server_that_runs_for_years_is_trusted_all_the_time()
    {
        var serials = new HashSet<string>();
        for (var month = 0; month < 48; month++)
        {
            serials.Add((await FetchCertificateAsync()).SerialNumber);
            _time.Advance(TimeSpan.FromDays(30));
        }

        Assert.Equal(24, serials.Count);
    }

    [Fact]
    public async Task A_currently_valid_certificate_is_issued_after_the_clock_is_set_back()
    {
        _time.Advance(TimeSpan.FromDays(30));
        await FetchCertificateAsync();

        _time.Advance(-TimeSpan.FromDays(20));

        await FetchCertificateAsync();
    }

    [Fact]
    public async Task TLS_1_2_and_1_3_are_supported_regardless_of_system_settings()
    {
        var certificate = new ServerCertificateProvider(_authority, ["localhost"], [IPAddress.Loopback], _time);

        var options = await certificate.Handshakes.OnConnection(new TlsHandshakeCallbackContext());

        Assert.Equal(SslProtocols.Tls12 | SslProtocols.Tls13, options.EnabledSslProtocols);
    }

    [Fact]
    public async Task A_TLS_1_1_client_gets_a_protocol_version_error()
    {
        // A handwritten ClientHello, because the system library may no longer support TLS 1.1 (version 3.2).
        const string hello =
            "160301003f0100003b03020000000000000000000000000000000000000000000000000000000000000000000004c00900ff0100000e000a000400020017000b00020100";
        var answer = await ExchangeAsync(Convert.FromHexString(hello));

        const byte alert = 21,
            protocolVersion = 70;
        Assert.Equal((alert, protocolVersion), (answer[0], answer[6]));
    }

    [Fact]
    public async Task A_client_without_TLS_gets_no_answer() =>
        Assert.DoesNotContain(
            "HTTP/",
            Encoding.ASCII.GetString(
                await ExchangeAsync("GET /v1/ready HTTP/1.1\r\nHost: localhost\r\n\r\n"u8.ToArray())
            ),
            StringComparison.Ordinal
        );

    /// <returns>Everything that the listener sends before it closes the connection.</returns>
    private async Task<byte[]> ExchangeAsync(byte[] reported)
    {
        using var socket = new TcpClient();
        await socket.ConnectAsync(IPAddress.Loopback, new Uri(_listener.Urls.Single()).Port, Ct);
        await socket.GetStream().WriteAsync(reported, Ct);
        using var answer = new MemoryStream();
        try
        {
            await socket.GetStream().CopyToAsync(answer, Ct).WaitAsync(TimeSpan.FromSeconds(30), Ct);
        }
        catch (IOException)
        {
            // The listener closed the connection with unread data.
        }

        return answer.ToArray();
    }

    /// <summary>
    /// Connects as a client that trusts the cluster's authority alone, at the time of the test's clock.
    /// </summary>
    private async Task<X509Certificate2> FetchCertificateAsync()
    {
        using var authority = X509Certificate2.CreateFromPem(_authority.CertificatePem);
        using var socket = new TcpClient();
        await socket.ConnectAsync(IPAddress.Loopback, new Uri(_listener.Urls.Single()).Port, Ct);
        await using var stream = new SslStream(socket.GetStream());
        await stream.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions
            {
                TargetHost = "localhost",
                CertificateChainPolicy = new X509ChainPolicy
                {
                    TrustMode = X509ChainTrustMode.CustomRootTrust,
                    CustomTrustStore = { authority },
                    RevocationMode = X509RevocationMode.NoCheck,
                    VerificationTimeIgnored = false,
                    VerificationTime = _time.GetUtcNow().UtcDateTime,
                },
            },
            Ct
        );
        return X509CertificateLoader.LoadCertificate(stream.RemoteCertificate!.GetRawCertData());
    }
}
