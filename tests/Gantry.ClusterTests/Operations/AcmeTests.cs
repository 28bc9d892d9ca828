using Gantry.ClusterTests.Testing;
using Gantry.DockerTests.Testing;

namespace Gantry.ClusterTests.Operations;

/// <summary>Tests obtaining certificates from an ACME server that validates challenges.</summary>
[Trait(Area.Name, Area.Ingress)]
public sealed class AcmeTests(LocalEngine engine) : IDisposable
{
    private readonly DirectoryInfo _project = Directory.CreateTempSubdirectory("gt-acme-");
    private readonly AcmeServer _acme = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _acme.Dispose();
        _project.Delete(recursive: true);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_route_gets_its_certificate_automatically_over_whichever_port_is_open(bool isHttpOpen)
    {
        var place = new ServerPlace(engine.Engine, engine.Address.SocketPath) { Variables = _acme.Variables };
        await using var server = await ServerProcess.StartAsync(place, Ct);
        await server.WaitForLocalNodeAsync(Ct);
        await _acme.StartAsync(isHttpOpen ? server.Ingress.Port : 1, isHttpOpen ? 1 : server.IngressTls.Port, Ct);

        var compose =
            "services: {web: {image: 'busybox:1.36', command: [sleep, '600'], x-gantry: {ingress: {host: app.example.com, port: 80, tls: auto}}}}";
        await server.Api.DeployAsync(RandomStack.CreateName("acme"), compose, Ct);

        await server.WaitUntilAsync(
            async ct =>
                (await RunAsync(server, "certificate", "ls", "-o", "json")).Contains(
                    "\"source\": \"acme\",\n      \"version\": 1",
                    StringComparison.Ordinal
                ),
            TimeSpan.FromSeconds(90),
            "the certificate is there",
            Ct
        );
        Assert.Contains("certificate.issued", await RunAsync(server, "events", "-o", "json"), StringComparison.Ordinal);
    }

    private async Task<string> RunAsync(ServerProcess server, params string[] args) =>
        (
            await new GantryCommand(_project.FullName).RunAsync(Ct, ["--host", $"unix://{server.SocketPath}", .. args])
        ).Output;
}
