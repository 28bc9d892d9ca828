using Gantry.Cli.Output;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing;

namespace Gantry.SimulatedTests.Network;

public sealed class StoredCertificateTests
{
    [Fact]
    public async Task A_certificate_is_replaced_only_by_one_for_the_hosts_that_use_it()
    {
        await using var cluster = await TestCluster.StartAsync();
        await StoreAsync("create", "www.shop.test", ExitCode.Ok);
        await cluster.DeployAsync(
            "shop",
            "services: {web: {image: 'sim:runs', x-gantry: {ingress: {host: www.shop.test, port: 80, tls: own}}}}"
        );

        await StoreAsync("update", "blog.test", ExitCode.Error);
        await StoreAsync("update", "*.shop.test", ExitCode.Ok);

        Task StoreAsync(string verb, string host, int exitCode)
        {
            var certificate = TestCertificate.Create(host, days: 36500);
            cluster.WriteFile("cert.pem", certificate.Chain);
            cluster.WriteFile("key.pem", certificate.Key);
            return cluster.RunAsync($"certificate {verb} own --cert cert.pem --key key.pem", exitCode);
        }
    }
}
