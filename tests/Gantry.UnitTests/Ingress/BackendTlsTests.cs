using System.Net;
using System.Security.Cryptography.X509Certificates;
using Gantry.Ingress.Routing;
using Gantry.Model.Api;
using Gantry.Model.Ingress;
using Gantry.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Gantry.UnitTests.Ingress;

/// <summary>Routes to a task that speaks only HTTPS, with a self-signed certificate for <c>web.test</c>.</summary>
public sealed class BackendTlsTests : IAsyncLifetime
{
    private const string Address = "127.0.0.2";

    private static readonly PutCertificateRequest Certificate = TestCertificate.Create("web.test");

    private readonly IngressRouteTableBuilder _tables = new(TimeProvider.System);
    private readonly WebApplication _ingress = IngressTestHost.CreateServer(IPAddress.Loopback, HttpProtocols.Http2);
    private readonly WebApplication _task = CreateTask();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => await _task.StartAsync(Ct);

    public async ValueTask DisposeAsync()
    {
        await _ingress.DisposeAsync();
        _tables.Dispose();
        await _task.DisposeAsync();
    }

    [Theory]
    [InlineData("own", "web.test", null, "200 https HTTP/1.1")]
    [InlineData("own", "shop.test", "web.test", "200 https HTTP/1.1")]
    [InlineData("own", "shop.test", null, "502")]
    [InlineData("other", "web.test", null, "502")]
    [InlineData(null, "web.test", null, "502")]
    public async Task The_certificate_must_have_the_name_and_come_from_the_CA(
        string? ca,
        string host,
        string? serverName,
        string expected
    )
    {
        var signer = ca == "own" ? Certificate : TestCertificate.Create("web.test");

        var answer = await PostAsync(
            new BackendTlsPolicy { Ca = ca is null ? null : signer.Chain, ServerName = serverName },
            host,
            "text/plain"
        );

        Assert.StartsWith(expected, answer, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("text/plain", "200 https HTTP/1.1")]
    [InlineData("application/grpc", "200 https HTTP/2")]
    public async Task Without_verification_any_certificate_is_accepted(string contentType, string expected) =>
        Assert.Equal(
            expected,
            await PostAsync(new BackendTlsPolicy { SkipsVerification = true }, "shop.test", contentType)
        );

    private async Task<string> PostAsync(BackendTlsPolicy tls, string host, string contentType)
    {
        var route = new IngressRoute(new Uri(_task.Urls.First()).Port) { Hosts = [host], BackendTls = tls };
        var config = new IngressConfig([new IngressBackendService("shop", "web", [route], [Address])]);
        var handler = IngressTestHost.CreateHandler(_ingress);
        handler.Use(_tables.Build(config), config);
        _ingress.Run(handler.HandleAsync);
        await _ingress.StartAsync(Ct);

        using var http = new HttpClient();
        using var request = new HttpRequestMessage(HttpMethod.Post, _ingress.Urls.First())
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Headers = { Host = host },
            Content = new ByteArrayContent([1]) { Headers = { ContentType = new(contentType) } },
        };
        using var response = await http.SendAsync(request, Ct);
        return $"{(int)response.StatusCode} {await response.Content.ReadAsStringAsync(Ct)}";
    }

    private static WebApplication CreateTask()
    {
        var certificate = X509Certificate2.CreateFromPem(Certificate.Chain, Certificate.Key);
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel =>
                kestrel.Listen(IPAddress.Parse(Address), 0, listen => listen.UseHttps(certificate))
            );
        var task = builder.Build();
        task.Run(http => http.Response.WriteAsync($"{http.Request.Scheme} {http.Request.Protocol}", Ct));
        return task;
    }
}
