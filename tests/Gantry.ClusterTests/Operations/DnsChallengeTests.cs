using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.ClusterTests.Hosts;
using Gantry.ClusterTests.Testing;
using Gantry.Model.Api;
using Gantry.Model.Certificates;

namespace Gantry.ClusterTests.Operations;

/// <summary>Certificates by the DNS challenge, with the real lego, Pebble and Knot.</summary>
public sealed class DnsChallengeTests
{
    private const string Compose = """
        services:
          web:
            image: busybox:1.36
            command: [sleep, "3600"]
            stop_signal: SIGKILL
            x-gantry: {ingress: {hosts: ["*.example.com", example.com, app.example.com, "*.alias.example.com"], port: 80, tls: auto}}
        """;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_domain_and_its_wildcards_get_certificates_and_no_record_stays()
    {
        await using var lab = await Lab.StartAsync(1, Ct);
        using var internet = new LabInternet(lab.Switch.Neighbour);
        await internet.StartAcmeAsync(Ct);
        var place = LabCluster.CreateServerPlace(lab.Machines[0]) with
        {
            Variables = new Dictionary<string, string>
            {
                ["GANTRY_ACME_DIRECTORY"] = LabInternet.AcmeDirectory,
                ["GANTRY_ACME_CA"] = internet.CertificateFile,
            },
        };
        await using var server = await ServerProcess.StartAsync(place, Ct);
        const string WrongSecret = "d3Jvbmctd3Jvbmctd3Jvbmc=";

        await AddAsync($"{internet.DnsVariables}DNSUPDATE_TSIG_SECRET={WrongSecret}\n");
        await server.Api.DeployAsync("shop", Compose, Ct);

        // While the wildcard fails, the host below it asks for a certificate of its own.
        var failed = await WaitAsync(all => all.Count(certificate => certificate.Problem is not null) == 4);
        Assert.All(failed, certificate => Assert.Contains("lego: ", certificate.Problem, StringComparison.Ordinal));
        Assert.DoesNotContain(WrongSecret, await server.Api.GetTextAsync(EventApi.List, Ct), StringComparison.Ordinal);

        await AddAsync(internet.DnsVariables, "--delay", "1s");
        var issued = await WaitAsync(all =>
            all.Count(certificate => certificate is { Version: > 0, Problem: null }) == 3
            && all.TrueForAll(certificate => certificate.Problem is null)
        );

        Assert.Equal(
            ["*.alias.example.com", "*.example.com", "example.com"],
            issued.SelectMany(certificate => certificate.Hosts).Order(StringComparer.Ordinal)
        );
        Assert.DoesNotContain("TXT", await internet.ReadZoneAsync(Ct), StringComparison.Ordinal);
        (await Run("").RunAsync(Ct, "certificate", "dns", "rm", "example.com")).Expect(ExitCode.Conflict);

        GantryCommand Run(string input) =>
            new(server.Folder) { Input = input, ["GANTRY_HOST"] = $"unix://{server.SocketPath}" };

        async Task AddAsync(string variables, params string[] options) =>
            (
                await Run(variables)
                    .RunAsync(
                        Ct,
                        [
                            "certificate",
                            "dns",
                            "add",
                            "example.com",
                            "--provider",
                            "rfc2136",
                            "--env-file",
                            "-",
                            "--resolver",
                            LabInternet.Address,
                            .. options,
                        ]
                    )
            ).ExpectSuccess();

        async Task<List<IngressCertificateItem>> WaitAsync(Func<List<IngressCertificateItem>, bool> condition)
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
}
