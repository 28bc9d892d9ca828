using System.Net;
using Gantry.Model.Ingress;
using Gantry.Model.Wire;
using Gantry.Tests.Testing;
using Gantry.Worker.Ingress;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.Tests.Worker.Ingress;

/// <summary>
/// Tests that an old task stops only after all nodes, including their ingress, have stopped routing to it.
/// </summary>
public sealed class IngressProcessSupervisorTests
{
    [Fact]
    public async Task A_node_acknowledges_routes_only_once_its_ingress_has_them_unless_the_ingress_is_broken()
    {
        var time = new ManualTime();
        using var ingress = new IngressProcessSupervisor(
            new IngressListenerSettings(new IPEndPoint(IPAddress.Loopback, 0), null),
            new IngressRuntimeFolder("/none"),
            "/none",
            new IngressSecretResolver((_, _, _, _) => Task.FromResult<SecretValue?>(null)),
            time,
            NullLogger<IngressProcessSupervisor>.Instance
        );
        var routes = new IngressConfig([
            new IngressBackendService("shop", "web", [new IngressRoute(80)], ["10.128.0.2"]),
        ]);

        ingress.Follow(routes, version: 7);
        ingress.Follow(routes with { HttpsPort = 443 }, version: 8);

        Assert.Equal(6, ingress.GetAppliedVersion(9));
        Assert.NotNull((await ingress.ReadAsync(TestContext.Current.CancellationToken)).Problem);
        time.Advance(TimeSpan.FromSeconds(5));
        Assert.Equal(9, ingress.GetAppliedVersion(9));
    }
}
