using System.Net;
using Gantry.Model.Networks;
using Gantry.Model.Nodes;
using Gantry.Wire;
using Gantry.Worker.Networking;

namespace Gantry.UnitTests.Networking;

public sealed class PortRouteMappingResultTests
{
    [Theory]
    [InlineData(null, null)]
    [InlineData("", null)]
    [InlineData("0.0.0.0", null)]
    [InlineData("::", null)]
    [InlineData("127.0.0.1", "127.0.0.1")]
    public void A_wildcard_host_address_is_treated_as_no_address(string? hostIp, string? read)
    {
        var result = Read(Route(hostIp: hostIp));

        Assert.Equal(read, Assert.Single(result.Routes.Routes).HostIp?.ToString());
        Assert.Empty(result.Problems);
    }

    [Theory]
    [InlineData("::1", "tcp", 80, "Port 80/tcp of shop_web is not published: ::1 is an IPv6 address")]
    [InlineData("my-host", "tcp", 80, "'my-host' is not a valid host IP address")]
    [InlineData(null, "icmp", 80, "'icmp' is not a valid protocol for a port. Use tcp, udp or sctp.")]
    [InlineData(null, "tcp", 70000, "ports must be from 1 to 65535")]
    public void An_invalid_route_is_reported_without_affecting_the_others(
        string? hostIp,
        string protocol,
        int port,
        string problem
    )
    {
        var result = Read(Route(hostIp: hostIp, protocol: protocol, port: port), Route(service: "api", port: 81));

        Assert.Equal(81, Assert.Single(result.Routes.Routes).Port);
        Assert.Contains(problem, Assert.Single(result.Problems));
        NftablesScriptBuilder.Build("gantry_test", result.Routes, []).FormatReplacement();
    }

    [Fact]
    public void Duplicate_ports_of_a_service_become_one_route()
    {
        var result = Read(Route(backend: 80), Route(hostIp: "0.0.0.0", backend: 8080), Route(backend: 80));

        Assert.Equal(
            ["10.0.0.2:80", "10.0.0.2:8080"],
            Assert.Single(result.Routes.Routes).Backends.Select(b => $"{b}")
        );
        Assert.Empty(result.Problems);
    }

    [Fact]
    public void The_first_service_keeps_a_contested_port()
    {
        var result = Read(Route(), Route(service: "api"));

        Assert.Single(result.Routes.Routes);
        Assert.Contains(
            "Port 80/tcp of shop_api is not published: it is already used by shop_web",
            Assert.Single(result.Problems)
        );
    }

    [Fact]
    public void A_port_held_by_a_process_is_skipped_and_reported()
    {
        var result = PortRouteMappingResult.Create(
            [Route(), Route(hostIp: "0.0.0.0", backend: 8080), Route(service: "api", port: 81)],
            [],
            route => route.Port == 80 ? "process nginx (pid 812) on 0.0.0.0:80" : null
        );

        Assert.Equal(81, Assert.Single(result.Routes.Routes).Port);
        Assert.Equal(
            new ConflictingPort("shop", "web", 80, "tcp", "process nginx (pid 812) on 0.0.0.0:80"),
            Assert.Single(result.Held)
        );
        Assert.StartsWith(
            "Port 80/tcp of shop_web is not published: it is in use by process nginx (pid 812) on 0.0.0.0:80. ",
            Assert.Single(result.Problems),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_backend_without_a_usable_address_gets_no_traffic()
    {
        var route = Route() with
        {
            Backends =
            [
                new PortRouteBackend("", 80),
                new PortRouteBackend("fd00::1", 80),
                new PortRouteBackend("10.0.0.3", 80),
            ],
        };

        Assert.Equal(
            [new IPEndPoint(IPAddress.Parse("10.0.0.3"), 80)],
            Assert.Single(Read(route).Routes.Routes).Backends
        );
    }

    [Fact]
    public void Networks_with_a_range_are_container_subnets()
    {
        AssignedNetwork[] networks =
        [
            new(new NetworkSpec("a"), "shop", "10.128.0.0/25", []),
            new(new NetworkSpec("b", External: true), Stack: null, Subnet: null, []),
        ];

        Assert.Equal(
            [IPNetwork.Parse("10.128.0.0/25")],
            PortRouteMappingResult.Create([], networks, _ => null).Routes.ContainerSubnets
        );
    }

    private static PortRouteMappingResult Read(params AssignedPortRoute[] routes) =>
        PortRouteMappingResult.Create(routes, [], _ => null);

    private static AssignedPortRoute Route(
        string service = "web",
        string? hostIp = null,
        string protocol = "tcp",
        int port = 80,
        int backend = 80
    ) => new("shop", service, port, protocol, hostIp, [new PortRouteBackend("10.0.0.2", backend)]);
}
