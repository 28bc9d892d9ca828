using Gantry.Ingress.Routing;
using Gantry.Model.Ingress;

namespace Gantry.UnitTests.Ingress;

/// <summary>Which service answers a request, by its host and path.</summary>
public sealed class IngressRouteTableTests
{
    [Theory]
    [InlineData("app.example.com", "/", "exact")]
    [InlineData("APP.Example.com.", "/", "exact")]
    [InlineData("app.example.com", "/api", "api")]
    [InlineData("app.example.com", "/api/", "api")]
    [InlineData("app.example.com", "/api/v2/users", "v2")]
    [InlineData("app.example.com", "/apis", "exact")]
    [InlineData("app.example.com", "/API", "exact")]
    [InlineData("other.example.com", "/", "wildcard")]
    [InlineData("a.other.example.com", "/", null)]
    [InlineData("example.com", "/", null)]
    [InlineData("part.example.com", "/only/this", "part")]
    [InlineData("part.example.com", "/else", "wildcard")]
    [InlineData("192.0.2.1", "/", null)]
    [InlineData("", "/", null)]
    [InlineData(".", "/", null)]
    [InlineData("192.0.2.1", "/every-host", "all")]
    public void An_exact_host_comes_before_a_wildcard_and_the_longest_path_first(
        string host,
        string path,
        string? expected
    )
    {
        var table = new IngressRouteTable([
            Route("wildcard", ["*.example.com"], []),
            Route("exact", ["app.example.com"], []),
            Route("api", ["app.example.com"], ["/api"]),
            Route("v2", ["app.example.com"], ["/api/v2/"]),
            Route("part", ["part.example.com"], ["/only"]),
            Route("all", [], ["/every-host"]),
        ]);

        Assert.Equal(expected, table.Find(host, path)?.Upstream.Service);
    }

    private static ServiceRoute Route(string service, string[] hosts, string[] paths) =>
        new(
            new IngressRoute(80) { Hosts = hosts, Paths = paths },
            new Upstream(service, []),
            new RouteAccessCheck(new IngressRoute(80), passwords: null)
        );
}
