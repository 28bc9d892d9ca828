using Gantry.Compose;
using Gantry.Ingress.Routing;
using Gantry.Model.Ingress;
using Gantry.Model.Stacks;
using Gantry.Testing.Compose;

namespace Gantry.UnitTests.Compose;

/// <summary>
/// Which route a request gets from the Traefik labels of a stack. Labels are written without <c>traefik.http.</c>.
/// </summary>
public sealed class TraefikLabelTests
{
    private const string Open = "routers.all.rule=Host(`a.test`)";
    private const string Admin = "routers.adm.rule=Host(`a.test`) && PathPrefix(`/admin`)";

    [Theory]
    [InlineData(Admin, "routers.adm.middlewares=auth@file")]
    [InlineData(Admin, "routers.adm.middlewares=zip@file", "middlewares.zip.compress=true")]
    [InlineData(Admin, "routers.adm.entrypoints=vpn")]
    [InlineData(Admin, "routers.adm.entrypoints=internal-https")]
    [InlineData(Admin, "routers.adm.middlewares=loop", "middlewares.loop.chain.middlewares=loop,loop")]
    [InlineData(
        Admin,
        "routers.adm.middlewares=m",
        "middlewares.m.forwardauth.address=http://auth",
        "middlewares.m.forwardauth.forwardbody=true"
    )]
    [InlineData("routers.adm.rule=PathPrefix(`/admin`)", "routers.adm.middlewares=auth@file")]
    [InlineData(
        "routers.adm.rule=Host(`a.test`) && PathPrefix(`/admin`) && Method(`POST`)",
        "routers.adm.middlewares=auth"
    )]
    public void A_router_that_cannot_be_honoured_closes_its_paths_and_no_others(params string[] labels)
    {
        var result = Read([Open], labels);

        Assert.All((string[])["/admin", "/admin/x", "/admin.php"], path =>
            Assert.Contains("0.0.0.0/0", Find(result, path).Deny)
        );
        Assert.False(Find(result, "/shop").RestrictsAccess());
        Assert.Contains(result.Problems(), problem =>
            problem.Message.Contains("'adm' is closed", StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData("routers.g.rule=Host(`a.test`)", "routers.g.priority=1000")]
    [InlineData("routers.g.rule=Host(`a.test`) && !ClientIP(`192.168.100.0/24`)")]
    public void A_guard_that_Traefik_would_prefer_also_covers_the_paths_of_open_routers(params string[] labels) =>
        Assert.True(Find(Read([Admin], [.. labels, "routers.g.middlewares=auth@file"]), "/admin").RestrictsAccess());

    [Theory]
    [InlineData("routers.all.entryPoints=websecure")]
    [InlineData("Routers.all.TLS.certResolver=le")]
    [InlineData("routers.all.tls.options=modern")]
    [InlineData("routers.all.tls.domains[0].main=a.test")]
    [InlineData(
        "routers.all.tls=true",
        "routers.plain.rule=Host(`a.test`)",
        "routers.plain.middlewares=https-redirect@file"
    )]
    public void Every_way_to_ask_for_TLS_counts_in_any_case(params string[] labels)
    {
        var route = Find(Read([Open, .. labels], []), "/");

        Assert.Equal((IngressTlsKeywords.Auto, false, false), (route.Tls, route.AllowsHttp, route.RestrictsAccess()));
    }

    [Theory]
    [InlineData(Open)]
    [InlineData("routers.b.rule=Host(`a.test`) || Host(`b.test`)")]
    [InlineData("routers.b.rule=PathPrefix(`/x`)", "routers.b.tls=true")]
    [InlineData("routers.b.rule=Host(`b.test`)", "services.b.loadbalancer.server.port=")]
    [InlineData("routers.b.rule=Host(``")]
    public void Labels_cause_neither_errors_nor_duplicate_routes(params string[] labels) =>
        Assert.Distinct(
            GetStack(Read([Open], labels))
                .Services.SelectMany(service => service.Ingress)
                .SelectMany(route => route.Claims)
        );

    [Fact]
    public void Middlewares_may_be_defined_on_another_service()
    {
        var result = Read(
            [Open, "routers.all.middlewares=both@docker,zip"],
            [
                "middlewares.both.chain.middlewares=sso,safe",
                "middlewares.zip.compress=true",
                "middlewares.sso.forwardAuth.address=http://other:9091/verify",
                "middlewares.sso.forwardAuth.authResponseHeaders=Remote-User",
                "middlewares.safe.headers.stsSeconds=60",
                "middlewares.safe.headers.customRequestHeaders.X-Site=shop",
            ]
        );

        var route = Find(result, "/");

        Assert.Equal(
            ("other", "Remote-User", true),
            (route.ForwardAuth?.GetServiceName(), route.ForwardAuth?.CopyHeaders.Single(), route.Compresses)
        );
        Assert.Equal(
            ("max-age=60", "shop"),
            (route.ResponseHeaders["Strict-Transport-Security"], route.RequestHeaders["X-Site"])
        );
        Assert.Empty(result.Problems());
    }

    [Theory]
    [InlineData("traefik:v3.3", 0)]
    [InlineData("traefik/whoami", 1)]
    public void A_stack_with_a_Traefik_of_its_own_keeps_its_labels_for_it(string image, int routes)
    {
        var web = GetStack(Read([Open], [], image)).Services.Single(service => service.Name == "web");

        Assert.Equal((routes, 1), (web.Ingress.Count, web.Container.Labels.Count));
    }

    [Theory]
    [InlineData("addPrefix.prefix=/v1", "/v1/a/b")]
    [InlineData("replacePath.path=/x", "/x")]
    [InlineData("stripPrefix.prefixes=/z,/a", "/b")]
    [InlineData("stripPrefixRegex.regex=/[a-z]", "/b")]
    [InlineData("replacePathRegex.regex=^/a/(?P<rest>.*) replacePathRegex.replacement=/c/$${rest}", "/c/b")]
    public void Middlewares_change_the_path(string options, string path) =>
        Assert.Equal(path, RequestTarget.Replace("/a/b", ReadMiddleware(options).Replace!));

    [Theory]
    [InlineData("rateLimit.average=100 rateLimit.burst=50", 100, 1)]
    [InlineData("rateLimit.average=3 rateLimit.period=30", 6, 60)]
    public void A_rate_limit_keeps_its_average(string options, int requests, int seconds) =>
        Assert.Equal(new RateLimit(requests, TimeSpan.FromSeconds(seconds)), ReadMiddleware(options).RateLimit);

    [Theory]
    [InlineData("basicAuth.usersFile=/users")]
    [InlineData("basicAuth.users=ana:plain")]
    [InlineData("basicAuth.users=ana:{SHA}x basicAuth.headerField=X-User")]
    public void A_password_check_that_cannot_be_honoured_closes_the_route(string options) =>
        Assert.NotEmpty(ReadMiddleware(options).Deny);

    /// <summary>Returns the route of a router with one middleware, whose options are separated by spaces.</summary>
    internal static IngressRoute ReadMiddleware(string options) =>
        Find(
            Read(
                [Open, "routers.all.middlewares=m", .. options.Split(' ').Select(option => $"middlewares.m.{option}")],
                []
            ),
            "/"
        );

    private static ComposeReadResult Read(string[] web, string[] other, string otherImage = "app")
    {
        var text = $"services: {{web: {Format("app", web)}, other: {Format(otherImage, other)}}}";
        return ComposeReader.Read(
            "shop",
            new Bundle([new BundleFile("compose.yaml", text)], [], new Dictionary<string, string>(), [])
        );

        static string Format(string image, string[] labels) =>
            $"{{image: '{image}', expose: [8080], labels: [{string.Join(", ", labels.Select(label => $"'traefik.http.{label}'"))}]}}";
    }

    private static StackSpec GetStack(ComposeReadResult result) =>
        Assert.IsType<ComposeReadResult.ValidStack>(result).Stack;

    private static IngressRoute Find(ComposeReadResult result, string path)
    {
        using var tables = new IngressRouteTableBuilder(TimeProvider.System);
        var config = new IngressConfig([
            .. GetStack(result)
                .Services.Select(service => new IngressBackendService("shop", service.Name, service.Ingress, [])),
        ]);
        return tables.Build(config).Find("a.test", path)!.Rule;
    }
}
