using Gantry.Model.Certificates;
using Gantry.UnitTests.Manager.Transport;

namespace Gantry.UnitTests.Manager.Features.Apps.Stacks;

/// <summary>A deploy repeats a failed ACME order, also if it changes nothing, and within the server's limits.</summary>
public sealed class CertificateRetryTests : IAsyncLifetime
{
    private const string Name = "auto:shop.test";
    private const string Compose =
        "services: {web: {image: 'web:1', x-gantry: {ingress: {host: shop.test, port: 80, tls: auto}}}}";

    private readonly DateTimeOffset _start = TimeProvider.System.GetUtcNow();
    private ApiRig _rig = null!;

    private StoredIngressCertificate Certificate =>
        _rig.Store.Current.FindCertificate(Name) ?? new(Name, IngressCertificateSource.Acme, _start);

    public async ValueTask InitializeAsync()
    {
        _rig = await ApiRig.StartAsync();
        await DeployAsync();
        await _rig.WaitUntilFinishedAsync();
    }

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    public async Task A_deploy_shows_the_reason_and_repeats_the_order_but_the_next_one_waits()
    {
        await FailAsync(Certificate);
        Assert.Contains("NXDOMAIN", await DeployAsync(), StringComparison.Ordinal);
        var first = Certificate.RetryAt;
        Assert.True(first < _start.AddMinutes(30));

        await FailAsync(Certificate);
        await DeployAsync();

        Assert.Equal(first + TimeSpan.FromMinutes(30), Certificate.RetryAt);
    }

    [Fact]
    public async Task A_deploy_does_not_shorten_a_wait_that_the_server_has_asked_for()
    {
        await FailAsync(Certificate with { EarliestRetryAt = _start.AddHours(3) });

        await DeployAsync();

        Assert.Equal(_start.AddHours(3), Certificate.RetryAt);
    }

    private async Task<string> DeployAsync()
    {
        using var response = await _rig.DeployAsync("shop", Compose);
        return await response
            .EnsureSuccessStatusCode()
            .Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
    }

    private async Task FailAsync(StoredIngressCertificate certificate) =>
        await _rig.Store.UpdateAsync(
            tx => tx.Put(certificate with { Problem = "NXDOMAIN.", RetryAt = _start.AddHours(6) }),
            TestContext.Current.CancellationToken
        );
}
