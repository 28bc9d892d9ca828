using System.Net;
using System.Net.Sockets;
using System.Text;
using Gantry.Ingress.Routing;
using Gantry.Model.Ingress;
using Gantry.SystemTests.Testing;
using Gantry.Testing;

namespace Gantry.SystemTests.Ingress;

/// <summary>
/// Gantry's ingress and Caddy, with the same routes to one <see cref="EchoService"/>. For one exchange at a time.
/// </summary>
public sealed class ProxyPair : IAsyncLifetime
{
    internal const string PlainHost = "plain.test";
    internal const string StripHost = "strip.test";
    internal const string ReplaceHost = "replace.test";
    internal const string RedirectHost = "redirect.test";

    /// <summary>Only in Gantry: nothing listens on the port of its service.</summary>
    internal const string DeadHost = "dead.test";

    private const string InternationalHost = "xn--bcher-kva.test";

    internal static readonly string[] Hosts = [PlainHost, InternationalHost, StripHost, ReplaceHost, RedirectHost];

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gc-proxies-");
    private readonly SelfSignedCertificate _certificate = SelfSignedCertificate.Create(["localhost", .. Hosts]);
    private readonly EchoService _service = new();
    private readonly List<ProxyProcess> _proxies = [];
    private readonly HttpMessageInvoker _client;

    public ProxyPair()
    {
        var handler = Destination.CreateHandler();
        handler.SslOptions.RemoteCertificateValidationCallback = (_, certificate, _, _) =>
            certificate?.Subject == "CN=localhost";
        _client = new HttpMessageInvoker(handler);
    }

    internal (int Http, int Https) Gantry { get; } = (Ports.FindFree(), Ports.FindFree());

    internal (int Http, int Https) Caddy { get; } = (Ports.FindFree(), Ports.FindFree());

    internal string AccessLogPath => Path.Combine(_folder.FullName, "ingress-access.log");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        var route = new IngressRoute(_service.Port) { Tls = "test", AllowsHttp = true };
        IngressRoute[] routes =
        [
            route with
            {
                Hosts = [PlainHost, InternationalHost],
            },
            route with
            {
                Hosts = [StripHost],
                Paths = ["/api"],
                StripsPrefix = true,
            },
            route with
            {
                Hosts = [ReplaceHost],
                Replace = new PathRewriteRule("^/old/(.*)", "/new/$1"),
            },
            route with
            {
                Hosts = [RedirectHost],
                RedirectTo = "https://new.test",
            },
            route with
            {
                Hosts = [DeadHost],
                Port = Ports.FindFree(),
            },
        ];
        var config = new IngressConfig([new IngressBackendService("test", "echo", routes, ["127.0.0.1"])])
        {
            Certificates = [new IngressCertificate("test", 1, Hosts) { Pem = _certificate.Chain + _certificate.Key }],
        };
        var sites =
            FormatSite(PlainHost, "")
            + FormatSite(InternationalHost, "")
            + FormatSite(StripHost, "uri strip_prefix /api")
            + FormatSite(ReplaceHost, "uri path_regexp ^/old/(.*) /new/$1")
            + FormatSite(RedirectHost, "redir https://new.test{uri} 307");
        _proxies.Add(await ProxyProcess.StartGantryAsync(GantryBinary.Path, _folder, config, Gantry, Ct));
        _proxies.Add(await ProxyProcess.StartCaddyAsync(_folder, sites, PlainHost, _certificate, Caddy, Ct));
    }

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await _service.DisposeAsync();
        foreach (var proxy in _proxies)
            await proxy.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    /// <returns>See <see cref="ExchangeRun.Seen"/>.</returns>
    /// <exception cref="IOException">The exchange did not complete.</exception>
    internal async Task<IReadOnlyDictionary<string, string>> SendAsync((int Http, int Https) proxy, Exchange exchange)
    {
        var run = _service.Run = new ExchangeRun(exchange);
        try
        {
            await run.SendAsync(_client, proxy, Ct).WaitAsync(Eventually.WaitTimeout, Ct);
        }
        catch (Exception ex) when (ex is HttpRequestException or IOException or TimeoutException)
        {
            throw new IOException(
                $"{(proxy == Caddy ? "Caddy" : "Gantry")}: {ex.Message} {ex.InnerException?.Message} {exchange}",
                ex
            );
        }

        return run.Seen;
    }

    /// <summary>Sends what <see cref="HttpClient"/> cannot, and also notes what it would hide.</summary>
    /// <param name="rest">The request after its Host header.</param>
    internal async Task<IReadOnlyDictionary<string, string>> SendRawAsync(
        (int Http, int Https) proxy,
        Exchange exchange,
        string rest
    )
    {
        var run = _service.Run = new ExchangeRun(exchange);
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, proxy.Http, Ct);
        var request =
            $"{exchange.Method} {exchange.Target} HTTP/1.1\r\nHost: {exchange.Host}\r\nAccept-Encoding: br\r\nConnection: close\r\n{rest}";
        await client.GetStream().WriteAsync(Encoding.Latin1.GetBytes(request), Ct);
        using var reader = new StreamReader(client.GetStream(), Encoding.Latin1);
        var lines = (await reader.ReadToEndAsync(Ct).WaitAsync(Eventually.WaitTimeout, Ct)).Split("\r\n");
        foreach (
            var status in lines
                .Where(line => line.StartsWith("HTTP/1.1 ", StringComparison.Ordinal))
                .Select(line => line.Split(' ')[1])
        )
            run.Note(status.StartsWith('1') ? "interim status" : "status", status);
        return run.Seen;
    }

    private string FormatSite(string host, string directive) =>
        $"http://{host}:{Caddy.Http}, https://{host}:{Caddy.Https} {{\n  {directive}\n  reverse_proxy 127.0.0.1:{_service.Port}\n}}\n";
}
