using Gantry.Compose;
using Gantry.Testing;
using Gantry.Testing.Compose;
using Gantry.Wire;

namespace Gantry.UnitTests.Compose;

/// <summary>Tests which <c>x-gantry.ingress</c> settings are accepted and rejected.</summary>
public sealed class IngressKeyTests
{
    [Theory]
    [InlineData(
        "expose: ['8080']\nx-gantry: {ingress: App.Example.com.}",
        """[{"port":8080,"hosts":["app.example.com"]}]"""
    )]
    [InlineData(
        "ports: ['80:3000']\nx-gantry: {ingress: [a.test, {host: b.test, path: /api}]}",
        """[{"port":3000,"hosts":["a.test"]},{"port":3000,"hosts":["b.test"],"paths":["/api"]}]"""
    )]
    [InlineData(
        "x-gantry: {ingress: {hosts: ['*.a.test', b.test], paths: [/x, /y], port: 81}}",
        """[{"port":81,"hosts":["*.a.test","b.test"],"paths":["/x","/y"]}]"""
    )]
    public void A_route_is_a_host_string_or_a_mapping(string lines, string expected) =>
        Assert.Equal(expected, JsonWithoutDefaults.Write(ComposeText.Web(lines).Service().Ingress));

    [Theory]
    [InlineData(
        "ingress.host: a.test\n  ingress.port: '80'\n  ingress.tls: internal\n  ingress.lb: hash",
        """[{"port":80,"hosts":["a.test"],"tls":"internal","policy":"hash"}]"""
    )]
    [InlineData(
        "traefik.http.routers.w.rule: Host(`a.test`)\n  traefik.http.services.w.loadbalancer.server.port: '80'",
        """[{"port":80,"hosts":["a.test"]}]"""
    )]
    [InlineData(
        "traefik.http.routers.w.rule: Host(`a.test`)\n  traefik.http.services.w.loadbalancer.server.port: '80'\n  traefik.http.services.w.loadbalancer.server.scheme: h2c",
        """[{"port":80,"hosts":["a.test"],"isH2c":true}]"""
    )]
    [InlineData(
        "traefik.http.routers.w.rule: (Host(`a.test`) || Host(`b.test`)) && PathPrefix(`/x`)\n  traefik.http.routers.w.tls.certresolver: le\n  traefik.http.services.any.loadbalancer.server.port: '80'",
        """[{"port":80,"hosts":["a.test","b.test"],"paths":["/x"],"tls":"auto"}]"""
    )]
    [InlineData(
        "traefik.http.routers.a.rule: Host(`a.test`)\n  traefik.http.routers.a.entrypoints: web\n  traefik.http.routers.a.middlewares: secure@docker\n  traefik.http.middlewares.secure.redirectscheme.scheme: https\n  traefik.http.routers.b.rule: Host(`a.test`)\n  traefik.http.routers.b.entrypoints: websecure\n  traefik.http.services.w.loadbalancer.server.port: '80'",
        """[{"port":80,"hosts":["a.test"],"tls":"auto"}]"""
    )]
    [InlineData(
        "traefik.http.routers.a.rule: Host(`a.test`)\n  traefik.http.routers.a.middlewares: users\n  traefik.http.middlewares.users.basicauth.users: ann:x",
        """[{"port":80,"hosts":["a.test"],"deny":["0.0.0.0/0","::/0"]}]"""
    )]
    [InlineData(
        "traefik.http.routers.a.rule: Host(`a.test`) && Headers(`x`, `y`)",
        """[{"port":80,"hosts":["a.test"],"deny":["0.0.0.0/0","::/0"]}]"""
    )]
    [InlineData("traefik.enable: 'false'\n  traefik.http.routers.a.rule: Host(`a.test`)", "[]")]
    public void Labels_of_gantry_and_traefik_are_routes_too(string labels, string expected) =>
        Assert.Equal(expected, JsonWithoutDefaults.Write(ComposeText.Web($"labels:\n  {labels}").Service().Ingress));

    [Theory]
    [InlineData(
        "traefik.http.middlewares.x.ipwhitelist.sourcerange: 10.0.0.0/8",
        "'traefik.http.middlewares.x.ipwhitelist.sourcerange'",
        "traefik_label"
    )]
    [InlineData("traefik.http.routers.a.rule: HostRegexp(`.*`)", "HostRegexp")]
    [InlineData("traefik.http.routers.a.rule: Host(`a.test`)", "the container port is not set")]
    [InlineData(
        "traefik.http.routers.a.rule: Host(`a.test`)\n  traefik.http.routers.a.middlewares: guard\n  traefik.http.services.a.loadbalancer.server.port: '80'",
        "'guard'"
    )]
    [InlineData(
        "traefik.http.routers.a.rule: Host(`a.test`)\n  traefik.http.services.a.loadbalancer.server.port: '443'\n  traefik.http.services.a.loadbalancer.server.scheme: https",
        "'https'"
    )]
    public void Unsupported_Traefik_labels_are_reported(string labels, string named, string code = "traefik_route") =>
        Assert.Contains(ComposeText.Web($"labels:\n  {labels}").Problems(), p =>
            p.Code == code && p.Message.Contains(named, StringComparison.Ordinal)
        );

    [Fact]
    public void The_CA_of_a_route_is_read_from_its_file_without_the_key_beside_it()
    {
        var certificate = TestCertificate.Create("web.test");
        var bundle = ComposeText.Bundle(
            "services: {web: {image: a, x-gantry: {ingress: {port: 443, protocol: https, backend_tls: {ca: ./ca.pem}}}}}"
        ) with
        {
            Files = [new("ca.pem", $"{certificate.Key}\n{certificate.Chain}")],
        };

        var stack = ComposeReader.Read("shop", bundle).AssertAccepted();

        Assert.Equal(certificate.Chain, stack.Services[0].Ingress[0].BackendTls!.Ca);
        Assert.EndsWith(
            "ca.pem",
            Assert
                .Single(ComposeFileReferences.Collect(bundle.ComposeFiles, new Dictionary<string, string>()).Files)
                .Path,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("x-gantry: {ingress: {port: 80, tls: internal}}", "bad_tls")]
    [InlineData("x-gantry: {ingress: {port: 80, protocol: https}}", "bad_tls")]
    [InlineData("x-gantry: {ingress: {port: 80, protocol: https, backend_tls: {ca: missing.pem}}}", "bad_tls")]
    [InlineData("x-gantry: {ingress: {port: 80, backend_tls: {verify: false}}}", "no_effect")]
    [InlineData("x-gantry: {ingress: {port: 80, protocol: https, backend_tls: {ca: a, verify: false}}}", "conflict")]
    [InlineData("x-gantry: {ingress: {port: 80, rate_limit: 10/d}}", "bad_rate")]
    [InlineData("x-gantry: {ingress: {port: 80, allow: 10.0.0.x/8}}", "bad_address")]
    [InlineData("x-gantry: {ingress: {port: 80, redirect: /other}}", "bad_url")]
    [InlineData("x-gantry: {ingress: {port: 80, replace: {pattern: '('}}}", "bad_pattern")]
    [InlineData("x-gantry: {ingress: {port: 80, headers: {request: {\"a b\": c}}}}", "bad_header")]
    [InlineData("labels: {ingress.host: 'a b', ingress.port: '80'}", "bad_label")]
    [InlineData("labels: {ingress.host: \"a.test\\nb.test\", ingress.port: '80'}", "bad_label")]
    [InlineData("labels: {ingress.host: '{{.Node.Hostname}}.test', ingress.port: '80'}", "bad_label")]
    [InlineData("labels: {ingress.host: a.test, ingress.path: \"/a\\u0007\", ingress.port: '80'}", "bad_label")]
    [InlineData("labels: {ingress.hosts: a.test}", "unknown_key")]
    [InlineData("expose: ['80', '81']\nx-gantry: {ingress: a.test}", "bad_port")]
    [InlineData("x-gantry: {ingress: {host: 'a.test:80', port: 80}}", "bad_host")]
    [InlineData("x-gantry: {ingress: {host: \"a.test\\nb\", port: 80}}", "bad_host")]
    [InlineData("x-gantry: {ingress: {health: {path: healthz}, port: 80}}", "bad_path")]
    [InlineData("x-gantry: {ingress: {health: {interval: 0s}, port: 80}}", "bad_duration")]
    [InlineData("x-gantry: {ingress: {host: '{{.Node.Hostname}}.test', port: 80}}", "bad_host")]
    [InlineData("x-gantry: {ingress: {host: 'a.*.test', port: 80}}", "bad_host")]
    [InlineData("x-gantry: {ingress: {host: a.test, path: api, port: 80}}", "bad_path")]
    [InlineData("x-gantry: {ingress: {host: a.test, path: \"/a\\u0007\", port: 80}}", "bad_path")]
    [InlineData("x-gantry: {ingress: {host: a.test, port: 80, pot: 81}}", "unknown_key")]
    public void Invalid_routes_are_refused(string lines, string code) =>
        Assert.Contains(code, ComposeText.Web(lines).Problems().Select(p => p.Code));
}
