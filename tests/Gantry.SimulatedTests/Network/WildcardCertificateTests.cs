using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Network;

/// <summary>Wildcard routes without a DNS provider. DnsChallengeTests has the rest.</summary>
public sealed class WildcardCertificateTests
{
    [Fact]
    public async Task A_wildcard_gets_an_internal_certificate_but_needs_a_dns_provider_for_acme()
    {
        await using var cluster = await TestCluster.StartAsync();
        const string Compose =
            "services: {web: {image: 'sim:runs', x-gantry: {ingress: {host: '*.example.com', port: 80, tls: TLS}}}}";

        var refused = await cluster.DeployAsync(
            "shop",
            Compose.Replace("TLS", "auto", StringComparison.Ordinal),
            exitCode: ExitCode.Error
        );
        await cluster.DeployAsync("shop", Compose.Replace("TLS", "internal", StringComparison.Ordinal));

        Assert.Contains("gantry certificate dns add example.com", refused.Error, StringComparison.Ordinal);
        Assert.Contains(await cluster.ListAsync<IngressCertificateItem>("certificate ls"), certificate =>
            certificate.Hosts is ["*.example.com"]
        );
    }
}
