using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Certificates;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Ingress;

/// <summary>Certificates by the DNS challenge, with the real lego, Pebble and Knot.</summary>
public sealed class DnsChallengeTests
{
    private const string PrivateServer = "10.99.0.253";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_domain_and_its_wildcards_get_certificates_and_no_record_stays()
    {
        await using var lab = await Lab.StartAsync(1, Ct);
        using var internet = new LabInternet(lab.Switch.Neighbour);
        await using var server = await StartServerAsync(lab, internet);
        const string WrongSecret = "d3Jvbmctd3Jvbmctd3Jvbmc=";

        await AddProviderAsync(server, $"{internet.DnsVariables}DNSUPDATE_TSIG_SECRET={WrongSecret}\n");
        await DeployAsync(server, "'*.example.com', example.com, app.example.com, '*.alias.example.com'");

        // While the wildcard fails, the host below it asks for a certificate of its own.
        var failed = await WaitAsync(server, all => all.Count(certificate => certificate.Problem is not null) == 4);
        Assert.All(failed, certificate => Assert.Contains("lego: ", certificate.Problem, StringComparison.Ordinal));
        Assert.DoesNotContain(WrongSecret, await server.Api.GetTextAsync(EventApi.List, Ct), StringComparison.Ordinal);

        await AddProviderAsync(server, internet.DnsVariables, "--delay", "1s");
        var issued = await WaitAsync(server, all =>
            all.Count(certificate => certificate is { Version: > 0, Problem: null }) == 3
            && all.TrueForAll(certificate => certificate.Problem is null)
        );

        Assert.Equal(
            ["*.alias.example.com", "*.example.com", "example.com"],
            issued.SelectMany(certificate => certificate.Hosts).Order(StringComparer.Ordinal)
        );
        Assert.DoesNotContain("TXT", await internet.ReadZoneAsync(Ct), StringComparison.Ordinal);
        (await CreateCommand(server, "").RunAsync(Ct, "certificate", "dns", "rm", "example.com")).Expect(
            ExitCode.Conflict
        );
    }

    [Fact]
    public async Task With_split_DNS_the_public_zone_is_checked_and_the_cleanup_keeps_the_value_of_another_client()
    {
        await using var lab = await Lab.StartAsync(1, Ct);
        using var internet = new LabInternet(lab.Switch.Neighbour);
        var machine = lab.Machines[0].Network;
        await machine.RunAsync(
            Ct,
            "sh",
            "-ec",
            $"cd {machine.Folder}; echo nameserver {PrivateServer} >resolv.conf; mount --bind resolv.conf /etc/resolv.conf"
        );
        await using var server = await StartServerAsync(lab, internet);
        await lab.Switch.RunAsync(Ct, "ip", "address", "add", $"{PrivateServer}/24", "dev", "switch");
        await internet.StartDnsAsync(PrivateServer, $"@ NS office\noffice A {PrivateServer}", Ct);
        await AddProviderAsync(server, internet.DnsVariables);
        await DeployAsync(server, "'*.example.com'");
        await server.WaitUntilAsync(
            async ct => (await internet.ReadZoneAsync(ct)).Contains("TXT", StringComparison.Ordinal),
            Eventually.WaitTimeout,
            "the challenge is published",
            Ct
        );

        // The check cannot pass before the manager can resolve the name of the public server.
        await internet.AddRecordAsync(LabInternet.Address, "_acme-challenge.example.com 1 TXT foreign", Ct);
        await internet.AddRecordAsync(PrivateServer, $"ns.example.com 1 A {LabInternet.Address}", Ct);

        await WaitAsync(server, all => all is [{ Version: > 0, Problem: null }]);
        var records = (await internet.ReadZoneAsync(Ct)).Split('\n');
        Assert.EndsWith(
            "\"foreign\"",
            Assert.Single(records, record => record.Contains("TXT", StringComparison.Ordinal)),
            StringComparison.Ordinal
        );
    }

    private static async Task<ServerProcess> StartServerAsync(Lab lab, LabInternet internet)
    {
        await internet.StartAcmeAsync(Ct);
        var place = LabCluster.CreateServerPlace(lab.Machines[0]) with
        {
            Variables = new Dictionary<string, string>
            {
                ["GANTRY_ACME_DIRECTORY"] = LabInternet.AcmeDirectory,
                ["GANTRY_ACME_CA"] = internet.CertificateFile,
            },
        };
        return await ServerProcess.StartAsync(place, Ct);
    }

    private static async Task DeployAsync(ServerProcess server, string hosts) =>
        await server.Api.DeployAsync(
            "shop",
            $$"""
            services:
              web:
                image: busybox:1.36
                command: [sleep, "3600"]
                stop_signal: SIGKILL
                x-gantry: {ingress: {hosts: [{{hosts}}], port: 80, tls: auto} }
            """,
            Ct
        );

    private static GantryCommand CreateCommand(ServerProcess server, string input) =>
        new(server.Folder) { Input = input, ["GANTRY_HOST"] = $"unix://{server.SocketPath}" };

    private static async Task AddProviderAsync(ServerProcess server, string variables, params string[] options) =>
        (
            await CreateCommand(server, variables)
                .RunScriptAsync(
                    $"gantry certificate dns add example.com --provider rfc2136 --env-file - --resolver {LabInternet.Address} {string.Join(' ', options)}",
                    Ct
                )
        ).ExpectSuccess();

    private static async Task<List<IngressCertificateItem>> WaitAsync(
        ServerProcess server,
        Func<List<IngressCertificateItem>, bool> condition
    )
    {
        List<IngressCertificateItem> all = [];
        await Eventually.HoldsAsync(
            async ct =>
                condition(
                    all = [
                        .. (await server.Api.GetAsync(IngressApi.ListCertificates, ct)).Items.Where(c =>
                            c.Source == IngressCertificateSource.Acme
                        ),
                    ]
                ),
            Eventually.StartTimeout,
            () => Task.FromResult(string.Join('\n', all.Select(c => $"{c.Name} {c.Version} {c.Problem}"))),
            Ct
        );
        return all;
    }
}
