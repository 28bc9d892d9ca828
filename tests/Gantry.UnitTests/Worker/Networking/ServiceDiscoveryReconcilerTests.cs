using System.Net;
using Gantry.Model.Networks;
using Gantry.Nodes.Platform;
using Gantry.Testing;
using Gantry.Wire;
using Gantry.Worker.Dns;
using Gantry.Worker.Networking;
using Gantry.Worker.Networking.Mesh;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.Worker.Networking;

public sealed class ServiceDiscoveryReconcilerTests : IDisposable
{
    private readonly ManualTime _time = new();
    private readonly DnsServer _dns;
    private readonly ServiceDiscoveryReconciler _discovery;

    public ServiceDiscoveryReconcilerTests()
    {
        _dns = new DnsServer(
            new DnsSettings(Loopback: null, "/none"),
            () => [],
            _time,
            new Random(1),
            NullLogger<DnsServer>.Instance
        );
        _discovery = new ServiceDiscoveryReconciler(
            _dns,
            new LinuxHostNetwork(_time, NullLoggerFactory.Instance),
            new PortRouteReconciler("test", NullLogger<PortRouteReconciler>.Instance),
            new PublishedBackendAddresses(),
            _ => { },
            _time,
            NullLogger<ServiceDiscoveryReconciler>.Instance
        );
    }

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_engine_tells_whether_an_external_network_is_internal(bool isInternal)
    {
        var network = new AssignedNetwork(
            new NetworkSpec("proxy", External: true) { Internal = !isInternal },
            "shop",
            null,
            []
        );
        _discovery.Follow(new Assignments(Term: 1, Version: 1, IsFull: true, [], []) { Networks = [network] });

        _discovery.Follow(
            new Dictionary<string, ExternalNetworkSubnet> { ["proxy"] = new("10.55.77.0/24", "10.55.77.1", isInternal) }
        );

        Assert.Equal(isInternal, Assert.Single(_discovery.Networks).Spec.Internal);
    }

    [Fact]
    public async Task The_reconciler_idles_between_rounds_while_the_manager_is_silent()
    {
        _discovery.Restore(ServiceDiscoveryState.None);
        await _discovery.StartAsync(Ct);
        await WorkerNode.WaitUntilAsync(() => _time.Waiting == 1);

        _time.Advance(TimeSpan.FromSeconds(11));

        await WorkerNode.WaitUntilAsync(() => _time.Waiting == 1);
        await _discovery.StopAsync(Ct);
    }

    // Tasks elsewhere stop only once this node has acknowledged that it no longer routes to them.
    [Fact]
    public async Task A_message_that_changes_nothing_is_acknowledged_whenever_it_comes()
    {
        const int rounds = 500;
        await _discovery.StartAsync(Ct);
        for (var version = 1; version < 2 * rounds; version += 2)
        {
            _discovery.Follow(new Assignments(Term: 1, version, IsFull: false, [], []) { Routes = [] });
            Thread.SpinWait(version);
            _discovery.Follow(new Assignments(Term: 1, version + 1, IsFull: false, [], []));
            await WorkerNode.WaitUntilAsync(
                () => _discovery.AppliedVersion == version + 1,
                () => $"acknowledged {_discovery.AppliedVersion} of {version + 1}"
            );
        }

        await _discovery.StopAsync(Ct);
    }

    // An address that cannot be reached would leave clients hanging.
    [Theory]
    [InlineData(null, "10.128.0.0/25", "10.128.0.2", "10.128.64.2", true)]
    [InlineData("10.74.1.0/24", "10.74.1.0/24", "10.74.1.2", "10.74.1.3", false)]
    public void Names_are_answered_with_the_replicas_that_this_node_can_reach(
        string? inFile,
        string subnet,
        string here,
        string elsewhere,
        bool isReachable
    )
    {
        var web = new ServiceNetworkEndpoints(
            "shop",
            "web",
            [],
            [new ReplicaAddress("1", here), new ReplicaAddress("2", elsewhere)]
        );

        _discovery.Follow([new DnsClientContainer([IPAddress.Parse(here)], ["shop_front"])]);
        _discovery.Follow(
            new Assignments(Term: 1, Version: 1, IsFull: true, [], [])
            {
                Networks =
                [
                    new AssignedNetwork(new NetworkSpec("shop_front") { Subnet = inFile }, "shop", subnet, [web]),
                ],
            }
        );
        Assert.Equal([here], Answers());

        _discovery.Follow(MeshTestData.LinkTo("10.128.64.0/18"));
        Assert.Equal(isReachable ? [here, elsewhere] : [here], Answers());

        _discovery.Follow((AppliedMeshConfig?)null);
        Assert.Equal([here], Answers());

        IEnumerable<string> Answers() =>
            (_dns.Names.FindView(IPAddress.Parse(here))?.Find("web") ?? [])
                .Select(t => $"{t.Address}")
                .Order(StringComparer.Ordinal);
    }

    public void Dispose()
    {
        _discovery.Dispose();
        _dns.Dispose();
    }
}
