using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Ingress;

/// <summary>Tests obtaining certificates from an ACME server that validates challenges.</summary>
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

    [Fact]
    public async Task Another_ACME_server_replaces_all_certificates_and_its_refusal_is_a_condition()
    {
        var place = new ServerPlace(engine.Engine, engine.Address.SocketPath) { Variables = _acme.Variables };
        await using var server = await ServerProcess.StartAsync(place, Ct);
        await server.WaitForLocalNodeAsync(Ct);
        await _acme.StartAsync(server.Ingress.Port, 1, Ct);
        var compose =
            "services: {web: {image: 'busybox:1.36', command: [sleep, '600'], x-gantry: {ingress: {hosts: [a.example.com, b.example.com], port: 80, tls: auto}}}}";
        await server.Api.DeployAsync(RandomStack.CreateName("acme"), compose, Ct);
        await WaitForBothAsync(server, certificate => certificate.Issuer == _acme.Address);

        using var unreaching = new AcmeServer();
        await unreaching.StartAsync(1, 1, Ct);
        await RestartAsync(server, unreaching);
        await WaitForBothAsync(server, certificate => certificate is { Version: 1, Problem: not null });
        Assert.Contains(
            "connection refused",
            await RunAsync(server, "conditions", "-o", "json"),
            StringComparison.Ordinal
        );

        using var second = new AcmeServer();
        await second.StartAsync(server.Ingress.Port, 1, Ct);
        await RestartAsync(server, second);
        await WaitForBothAsync(server, certificate =>
            certificate is { Version: 2, Problem: null } && certificate.Issuer == second.Address
        );
    }

    private static async Task RestartAsync(ServerProcess server, AcmeServer acme)
    {
        await server.TerminateAsync(Ct);
        server.Arguments = ["--acme-directory", acme.Address, "--acme-ca", acme.CertificateFile];
        await server.StartAgainAsync(Ct);
    }

    private static Task<TimeSpan> WaitForBothAsync(
        ServerProcess server,
        Func<IngressCertificateItem, bool> condition
    ) =>
        server.WaitUntilAsync(
            async ct => (await server.Api.GetAsync(IngressApi.ListCertificates, ct)).Items.Count(condition) == 2,
            TimeSpan.FromSeconds(90),
            "both certificates have changed",
            Ct
        );

    private async Task<string> RunAsync(ServerProcess server, params string[] args) =>
        (
            await new GantryCommand(_project.FullName).RunAsync(Ct, ["--host", $"unix://{server.SocketPath}", .. args])
        ).Output;
}
