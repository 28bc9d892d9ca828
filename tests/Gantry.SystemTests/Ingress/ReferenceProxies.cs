using Gantry.Model.Ingress;
using Gantry.SystemTests.Testing;
using Gantry.Testing;

namespace Gantry.SystemTests.Ingress;

/// <summary>Gantry's ingress, Caddy and nginx, which each send all requests to one port of this machine.</summary>
internal sealed class ReferenceProxies : IAsyncDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gc-references-");
    private readonly List<ProxyProcess> _processes = [];

    public int Gantry { get; } = Ports.FindFree();

    /// <summary>Its certificate is self-signed, for <c>localhost</c>.</summary>
    public int GantryTls { get; } = Ports.FindFree();

    public int Caddy { get; } = Ports.FindFree();

    public int Nginx { get; } = Ports.FindFree();

    public string AccessLogPath => Path.Combine(_folder.FullName, "ingress-access.log");

    public static async Task<ReferenceProxies> StartAsync(int servicePort, CancellationToken ct)
    {
        var proxies = new ReferenceProxies();
        try
        {
            await proxies.StartProcessesAsync(servicePort, ct);
            return proxies;
        }
        catch
        {
            await proxies.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var process in _processes)
            await process.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    private async Task StartProcessesAsync(int servicePort, CancellationToken ct)
    {
        var certificate = SelfSignedCertificate.Create("localhost");
        var route = new IngressRoute(servicePort) { Tls = "test", AllowsHttp = true };
        var config = new IngressConfig([new IngressBackendService("test", "service", [route], ["127.0.0.1"])])
        {
            Certificates =
            [
                new IngressCertificate("test", 1, ["localhost"]) { Pem = certificate.Chain + certificate.Key },
            ],
        };
        var site = $"http://:{Caddy} {{\n  reverse_proxy 127.0.0.1:{servicePort}\n}}\n";
        _processes.Add(
            await ProxyProcess.StartGantryAsync(GantryBinary.Path, _folder, config, (Gantry, GantryTls), ct)
        );
        _processes.Add(
            await ProxyProcess.StartCaddyAsync(_folder, site, "localhost", certificate, (Caddy, Ports.FindFree()), ct)
        );
        _processes.Add(await ProxyProcess.StartNginxAsync(_folder, Nginx, servicePort, ct));
    }
}
