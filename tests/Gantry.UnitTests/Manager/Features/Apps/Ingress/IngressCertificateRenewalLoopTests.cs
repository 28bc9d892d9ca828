using System.Net;
using System.Net.Sockets;
using System.Text;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Apps.Ingress;
using Gantry.Model.Certificates;
using Gantry.Model.Ids;
using Gantry.Model.Ingress;
using Gantry.Store;
using Gantry.Store.Memory;
using Gantry.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using SampleObjects = Gantry.UnitTests.Store.SampleObjects;

namespace Gantry.UnitTests.Manager.Features.Apps.Ingress;

/// <summary>Tests certificate renewal with a failing ACME server.</summary>
public sealed class IngressCertificateRenewalLoopTests : IAsyncLifetime
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(20);

    private readonly TcpListener _acme = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _leadership = new();
    private StateStore _store = null!;
    private Task _leading = Task.CompletedTask;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private AcmeSettings Settings => new(new Uri($"http://{_acme.LocalEndpoint}/dir"));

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

    [Fact]
    public async Task An_order_that_hangs_does_not_delay_the_next()
    {
        Lead();
        await RouteAsync("web", "slow.test", IngressTlsKeywords.Auto);
        using var first = await _acme.AcceptTcpClientAsync(Ct);

        await RouteAsync("api", "good.test", IngressTlsKeywords.Auto);
        using var second = await _acme.AcceptTcpClientAsync(Ct);

        Assert.Null(_store.Current.FindCertificate(GeneratedIngressCertificateNames.GetAcmeName("slow.test")));
    }

    [Fact]
    public async Task A_certificate_whose_suggested_window_has_passed_is_due()
    {
        var now = TimeProvider.System.GetUtcNow();
        var cipher = new DataKeyCipher(new byte[32]);
        var issued = IngressCertificateFactory.Sign(
            new StoredIngressCertificate("auto:revoked.test", IngressCertificateSource.Acme, now),
            "revoked.test",
            IngressCertificateFactory.CreateAuthority(cipher, now),
            cipher,
            now
        );
        await _store.UpdateAsync(tx => tx.Put(issued), Ct);
        await RouteAsync("web", "revoked.test", IngressTlsKeywords.Auto);
        var before = _store.Current;

        _leading = new RenewalInfoLoop(
            _store,
            Settings,
            TimeProvider.System,
            NullLogger<RenewalInfoLoop>.Instance
        ).RunAsync(_leadership.Token);
        await RespondAsync("200 OK", $$"""{"renewalInfo":"http://{{_acme.LocalEndpoint}}/ari/"}""");
        var request = await RespondAsync(
            "200 OK",
            """{"suggestedWindow":{"start":"2020-01-01T00:00:00Z","end":"2020-01-02T00:00:00.123456789Z"}}"""
        );
        await _store.WaitForChangeAsync(before.Revision, Ct);

        Assert.Matches(@"^GET /ari/[\w-]+\.[\w-]+ ", request);
        Assert.Empty(RequiredIngressCertificateFinder.FindDue(before, Settings.Directory, now));
        Assert.Single(RequiredIngressCertificateFinder.FindDue(_store.Current, Settings.Directory, now));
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
            await RespondAsync(head, body);

        var certificate = await WaitUntilAsync(GeneratedIngressCertificateNames.GetAcmeName("many.test"));
        Assert.Contains("Too many orders.", certificate.Problem, StringComparison.Ordinal);
        Assert.InRange(certificate.RetryAt!.Value.AddHours(-3), before, TimeProvider.System.GetUtcNow());
        Assert.True(certificate.EarliestRetryAt >= before.AddHours(3));
    }

    [Theory]
    [InlineData("connection", 14)]
    [InlineData("dns", 7)]
    public async Task Retries_stay_within_the_limit_for_failed_validations(string errorType, int validations)
    {
        var time = new SetClock();
        var acme = new FailingAcmeServer(errorType, time);
        await using var server = await LeadAsync(acme, time);

        for (var attempt = 1; attempt <= 7; attempt++)
        {
            var failed = await WaitForFailureAsync(attempt);
            Assert.Contains(FailingAcmeServer.Reason, failed.Problem, StringComparison.Ordinal);
            if (attempt < 7)
                time.Now = failed.RetryAt!.Value;
        }

        Assert.Equal(0, acme.RefusedOrders);
        Assert.Equal(validations, acme.Validations.Count);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public async Task A_limit_that_others_have_used_up_hides_neither_the_cause_nor_the_second_challenge(int spent)
    {
        var time = new SetClock();
        var acme = new FailingAcmeServer("connection", time);
        await using var server = await LeadAsync(acme, time);
        var first = await WaitForFailureAsync(1);
        acme.Spend(spent);

        time.Now = first.RetryAt!.Value;
        var limited = await WaitForFailureAsync(2);

        Assert.Matches($"{FailingAcmeServer.Reason}.*too many failed", limited.Problem);
        acme.Validations.Clear();
        time.Now = limited.EarliestRetryAt!.Value;
        await WaitForFailureAsync(3);
        Assert.Equal(["http-01", "tls-alpn-01"], acme.Validations);
    }

    private async Task<LoopbackServer> LeadAsync(FailingAcmeServer acme, TimeProvider time)
    {
        var server = await LoopbackServer.StartAsync(acme.ServeAsync);
        Lead(new AcmeSettings(new Uri($"{server.Url}/directory")), time);
        await RouteAsync("web", "early.test", IngressTlsKeywords.Auto);
        return server;
    }

    private Task<StoredIngressCertificate> WaitForFailureAsync(int attempt) =>
        WaitUntilAsync(GeneratedIngressCertificateNames.GetAcmeName("early.test"), attempt);

    /// <returns>The request.</returns>
    private async Task<string> RespondAsync(string head, string body)
    {
        using var requested = await _acme.AcceptTcpClientAsync(Ct);
        var request = new byte[4096];
        var length = await requested.GetStream().ReadAsync(request, Ct);
        var response = $"HTTP/1.1 {head}\r\nConnection: close\r\nContent-Length: {body.Length}\r\n\r\n{body}";
        await requested.GetStream().WriteAsync(Encoding.ASCII.GetBytes(response), Ct);
        await requested.GetStream().CopyToAsync(Stream.Null, Ct);
        return Encoding.ASCII.GetString(request, 0, length);
    }

    private void Lead() => Lead(Settings, TimeProvider.System);

    private void Lead(AcmeSettings settings, TimeProvider time)
    {
        _leading = new IngressCertificateRenewalLoop(
            _store,
            new DataKeyCipher(new byte[32]),
            settings,
            time,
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

    private async Task<StoredIngressCertificate> WaitUntilAsync(string name, int failures = 0)
    {
        using var timeoutCts = CancellationTokenSource.CreateLinkedTokenSource(Ct);
        timeoutCts.CancelAfter(WaitTimeout);
        while (true)
        {
            var state = _store.Current;
            if (state.FindCertificate(name) is { } found && found.Failures >= failures)
                return found;
            await _store.WaitForChangeAsync(state.Revision, timeoutCts.Token);
        }
    }

    /// <summary>A clock that stands still during an order, and whose timers do not keep the test waiting.</summary>
    private sealed class SetClock : TimeProvider
    {
        private long _ticks = System.GetUtcNow().UtcTicks;

        public DateTimeOffset Now
        {
            get => new(Volatile.Read(ref _ticks), TimeSpan.Zero);
            set => Volatile.Write(ref _ticks, value.UtcTicks);
        }

        public override DateTimeOffset GetUtcNow() => Now;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, TimeSpan.FromMilliseconds(5), period);
    }
}
