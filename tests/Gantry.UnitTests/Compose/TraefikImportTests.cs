using System.Text.Json.Nodes;
using Gantry.Compose;
using Gantry.Compose.Importing;
using Gantry.Model.Services;

namespace Gantry.UnitTests.Compose;

/// <summary>A Swarm whose Traefik defines the middlewares of a site in another stack.</summary>
public sealed class TraefikImportTests
{
    private readonly SourceStack _proxy = new("proxy");
    private readonly SourceStack _site = new("site");

    [Theory]
    [InlineData("custom/proxy", "--providers.swarm.endpoint=tcp://socket:2375")]
    [InlineData("custom/proxy", "--providers.docker.swarmMode=true")]
    [InlineData("traefik:v3", "--configFile=/traefik.yaml")]
    public void The_ingress_gets_the_port_and_the_site_keeps_its_password(string image, string argument)
    {
        Import(image, argument, "http.routers.site.middlewares=safe@swarm");

        Assert.Equal((0, 0), (Read(_proxy).Replicas, Read(_proxy).Ports.Count));
        Assert.Equal(["ana:$apr1$salt$hash"], Assert.Single(Read(_site).Ingress).BasicAuthUsers!);
        Assert.Empty(_proxy.Problems.Concat(_site.Problems));
    }

    [Theory]
    [InlineData("--api", "http.routers.site.middlewares=auth@file")]
    [InlineData("--api", "tcp.routers.db.rule=HostSNI(`*`)")]
    [InlineData("--entrypoints.web.http.middlewares=auth", "zone=a")]
    [InlineData("--providers.swarm.constraints=!Label(`zone`,`a`)", "zone=a")]
    public void An_import_that_would_close_or_open_a_site_is_refused(string argument, string label)
    {
        Import("traefik:v3", argument, label);

        Assert.Single(_proxy.Problems.Concat(_site.Problems));
    }

    [Theory]
    [InlineData("zone=public", 1)]
    [InlineData("zone=internal", 0)]
    public void Only_the_sites_that_meet_the_constraint_are_published(string label, int routes)
    {
        Import("traefik:v3", "--providers.swarm.constraints=Label(`traefik.zone`, `public`)", label);

        Assert.Equal(routes, Read(_site).Ingress.Count);
    }

    [Theory]
    [InlineData("api@internal", 0)]
    [InlineData("noop@internal", 1)]
    public void Of_the_routers_on_Traefik_itself_only_the_dashboard_may_be_lost(string service, int problems)
    {
        Import("traefik:v3", "--api", "zone=a", $"http.routers.own.service={service}");

        Assert.Equal(problems, _proxy.Problems.Count);
    }

    private static ServiceSpec Read(SourceStack stack) =>
        Assert
            .IsType<ComposeReadResult.ValidStack>(ComposeReader.Read(stack.Name, stack.ToBundle()))
            .Stack.Services.Single();

    private static JsonObject AddService(SourceStack stack, string image, params string[] labels)
    {
        var service = new SourceService(stack, "main", []);
        stack.Services.Add(service);
        service
            .Definition.GetOrAddMap("deploy")
            .SetLabels(
                labels.Select(label => label.Split('=')).ToDictionary(pair => $"traefik.{pair[0]}", pair => pair[1])
            );
        return service.Definition.SetText("image", image);
    }

    private void Import(string image, string argument, string label, string ownLabel = "enable=true")
    {
        AddService(
                _proxy,
                image,
                ownLabel,
                "http.middlewares.safe.chain.middlewares=auth",
                "http.middlewares.auth.basicauth.users=ana:$apr1$salt$hash"
            )
            .SetTexts("command", [argument])
            .SetTexts("ports", ["80:80"]);
        AddService(
            _site,
            "web",
            "http.routers.site.rule=Host(`site.test`)",
            "http.services.site.loadbalancer.server.port=80",
            "enable=true",
            label
        );
        TraefikReplacement.Apply([_proxy, _site]);
    }
}
