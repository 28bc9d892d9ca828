using System.Net;
using System.Net.Sockets;
using System.Text;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Ingress;
using Gantry.Manager.State;
using Gantry.Manager.State.Memory;
using Gantry.Model.Certificates;
using Gantry.Model.Ids;
using Gantry.Model.Ingress;
using Microsoft.Extensions.Logging.Abstractions;
using SampleObjects = Gantry.Tests.Manager.State.SampleObjects;

namespace Gantry.Tests.Manager.Features.Ingress;

/// <summary>Tests certificate renewal with a failing ACME server.</summary>
public sealed class IngressCertificateRenewalLoopTests : IAsyncLifetime
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(20);

    private readonly TcpListener _acme = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _leadership = new();
    private StateStore _store = null!;
    private Task _leading = Task.CompletedTask;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _acme.Start();
        _store = await StateStore.OpenAsync(
            new MemoryBackend(),
            IdGenerator.CreateSeeded(1),
            TimeProvider.System,
            NullLogger<StateStore>.Instance,
            Ct
        );
    }

    public async ValueTask DisposeAsync()
    {
        await _leadership.CancelAsync();
        await _leading;
        await _store.DisposeAsync();
        _acme.Dispose();
        _leadership.Dispose();
    }

    [Fact]
    public async Task An_unresponsive_ACME_server_does_not_block_certificates_for_other_hosts()
    {
        Lead();
        await RouteAsync("web", "slow.test", IngressTlsKeywords.Auto);
        using var requested = await _acme.AcceptTcpClientAsync(Ct);

        await RouteAsync("api", "own.test", IngressTlsKeywords.Internal);

        Assert.Equal(1, (await WaitUntilAsync(GeneratedIngressCertificateNames.GetInternalName("own.test"))).Version);
        Assert.Null(_store.Current.FindCertificate(GeneratedIngressCertificateNames.GetAcmeName("slow.test")));
    }

    [Theory]
    [InlineData("200 OK", "[]")]
    [InlineData("200 OK", "<html>")]
    [InlineData("503 Service Unavailable", "{}")]
    public async Task Any_bad_ACME_response_causes_a_backoff_and_the_reason_is_recorded(string status, string body)
    {
        var before = TimeProvider.System.GetUtcNow();
        Lead();
        await RouteAsync("web", "bad.test", IngressTlsKeywords.Auto);
        using (var requested = await _acme.AcceptTcpClientAsync(Ct))
        {
            _ = await requested.GetStream().ReadAsync(new byte[4096], Ct);
            await requested
                .GetStream()
                .WriteAsync(
                    Encoding.ASCII.GetBytes($"HTTP/1.1 {status}\r\nContent-Length: {body.Length}\r\n\r\n{body}"),
                    Ct
                );
        }

        var certificate = await WaitUntilAsync(GeneratedIngressCertificateNames.GetAcmeName("bad.test"));
        Assert.EndsWith(".", certificate.Problem, StringComparison.Ordinal);
        Assert.True(certificate.RetryAt > before.AddSeconds(30));
    }

    [Fact]
    public async Task The_retry_delay_of_a_rate_limiting_ACME_server_is_respected()
    {
        var before = TimeProvider.System.GetUtcNow();
        Lead();
        await RouteAsync("web", "many.test", IngressTlsKeywords.Auto);
        var directory =
            $$"""{"newNonce":"http://{{_acme.LocalEndpoint}}/nonce","newAccount":"http://{{_acme.LocalEndpoint}}/account"}""";
        foreach (
            var (head, body) in new[]
            {
                ("200 OK", directory),
                ("200 OK\r\nReplay-Nonce: a", ""),
                ("429 Too Many Requests\r\nRetry-After: 10800", """{"detail":"Too many orders."}"""),
            }
        )
        {
            using var requested = await _acme.AcceptTcpClientAsync(Ct);
            _ = await requested.GetStream().ReadAsync(new byte[4096], Ct);
            await requested
                .GetStream()
                .WriteAsync(
                    Encoding.ASCII.GetBytes(
                        $"HTTP/1.1 {head}\r\nConnection: close\r\nContent-Length: {body.Length}\r\n\r\n{body}"
                    ),
                    Ct
                );
            await requested.GetStream().CopyToAsync(Stream.Null, Ct);
        }

        var certificate = await WaitUntilAsync(GeneratedIngressCertificateNames.GetAcmeName("many.test"));
        Assert.Contains("Too many orders.", certificate.Problem, StringComparison.Ordinal);
        Assert.InRange(certificate.RetryAt!.Value.AddHours(-3), before, TimeProvider.System.GetUtcNow());
    }

    private void Lead()
    {
        var settings = new AcmeSettings(new Uri($"http://{_acme.LocalEndpoint}/dir"));
        _leading = new IngressCertificateRenewalLoop(
            _store,
            new DataKeyCipher(new byte[32]),
            settings,
            TimeProvider.System,
            NullLogger<IngressCertificateRenewalLoop>.Instance
        ).RunAsync(_leadership.Token);
    }

    private async Task RouteAsync(string service, string host, string tls)
    {
        var created = new SampleObjects().Service(service);
        await _store.UpdateAsync(
            tx =>
                tx.Put(
                    created with
                    {
                        FileSpec = created.FileSpec with
                        {
                            Ingress = [new IngressRoute(80) { Hosts = [host], Tls = tls }],
                        },
                    }
                ),
            Ct
        );
    }

    private async Task<StoredIngressCertificate> WaitUntilAsync(string name)
    {
        using var timeoutCts = CancellationTokenSource.CreateLinkedTokenSource(Ct);
        timeoutCts.CancelAfter(WaitTimeout);
        while (true)
        {
            var state = _store.Current;
            if (state.FindCertificate(name) is { } found)
                return found;
            await _store.WaitForChangeAsync(state.Revision, timeoutCts.Token);
        }
    }
}
