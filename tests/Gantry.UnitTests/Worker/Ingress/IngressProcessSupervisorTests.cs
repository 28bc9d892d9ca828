using System.Net;
using Gantry.Host.Files;
using Gantry.Model.Ingress;
using Gantry.Testing;
using Gantry.UnitTests.Store;
using Gantry.Wire;
using Gantry.Worker.Ingress;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.Worker.Ingress;

/// <summary>
/// Tests that an old task stops only after all nodes, including their ingress, have stopped routing to it.
/// </summary>
public sealed class IngressProcessSupervisorTests
{
    private static readonly IngressConfig Routes = new([
        new IngressBackendService("shop", "web", [new IngressRoute(80)], ["10.128.0.2"]),
    ]);

    [Fact]
    public async Task A_node_acknowledges_routes_only_once_its_ingress_has_them_unless_the_ingress_is_broken()
    {
        var time = new ManualTime();
        using var ingress = Create(new IngressRuntimeFolder("/none"), time);

        ingress.Follow(Routes, version: 7);
        ingress.Follow(Routes with { HttpsPort = 443 }, version: 8);

        Assert.Equal(6, ingress.GetAppliedVersion(9));
        Assert.NotNull((await ingress.ReadAsync(TestContext.Current.CancellationToken)).Problem);
        time.Advance(TimeSpan.FromSeconds(5));
        Assert.Equal(9, ingress.GetAppliedVersion(9));
    }

    [Fact]
    public async Task An_ingress_that_runs_but_does_not_respond_is_reported()
    {
        var ct = TestContext.Current.CancellationToken;
        var time = new ManualTime();
        using var temp = new TemporaryFolder();
        var folder = new IngressRuntimeFolder(temp.Path);
        await using var heldByIngress = File.Create(folder.Lock);
        using var ingress = Create(folder, time);
        ingress.Follow(Routes, version: 1);

        await ingress.StartAsync(ct);
        await WorkerNode.WaitUntilAsync(() =>
        {
            time.Advance(TimeSpan.FromSeconds(1));
            return ingress.Problem is not null;
        });

        await ingress.StopAsync(ct);
        Assert.Contains("does not respond", ingress.Problem, StringComparison.Ordinal);
    }

    private static IngressProcessSupervisor Create(IngressRuntimeFolder folder, ManualTime time) =>
        new(
            new IngressListenerSettings(new IPEndPoint(IPAddress.Loopback, 0), null),
            folder,
            "/none",
            new IngressSecretResolver((_, _, _, _) => Task.FromResult<SecretValue?>(null)),
            time,
            NullLogger<IngressProcessSupervisor>.Instance
        );
}
