using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Model.Ingress;

namespace Gantry.UnitTests.Cli.Output;

public sealed class CaddyfileTests
{
    [Fact]
    public void A_route_that_restricts_access_is_refused_instead_of_being_open()
    {
        IngressRoute[] guarded =
        [
            new(80) { BasicAuth = "users" },
            new(80) { Allow = ["10.0.0.0/8"] },
            new(80) { Deny = ["10.0.0.0/8"] },
        ];

        Assert.All(guarded, route =>
        {
            var text = CaddyfileWriter.Write([new("app.test/", "shop_web", false, route, ["10.0.0.2:80"])]);
            Assert.Contains("respond 403", text, StringComparison.Ordinal);
            Assert.DoesNotContain("10.0.0.2", text, StringComparison.Ordinal);
        });
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_route_to_HTTPS_skips_the_verification_only_if_the_route_does(bool skips)
    {
        var route = new IngressRoute(443)
        {
            Hosts = ["app.test"],
            BackendTls = new() { SkipsVerification = skips },
        };

        var text = CaddyfileWriter.Write([new("app.test/", "shop_web", false, route, ["10.0.0.2:443"])]);

        Assert.Contains("tls_server_name \"app.test\"", text, StringComparison.Ordinal);
        Assert.Equal(skips, text.Contains("tls_insecure_skip_verify", StringComparison.Ordinal));
    }

    [Fact]
    public void A_host_with_a_text_that_Caddy_would_expand_is_left_out_and_named()
    {
        IngressRoute[] routes =
        [
            new(80) { Maintenance = "{$HOME}" },
            new(80) { RedirectTo = "https://a.test/{$HOME}" },
            new(80) { Paths = ["/{$HOME}"] },
            new(80) { ResponseHeaders = new Dictionary<string, string> { ["X"] = "{$HOME}" } },
            new(80) { RequestHeaders = new Dictionary<string, string> { ["*HOME"] = "a" } },
        ];

        Assert.All(routes, route =>
        {
            IngressRouteItem[] items = [new("app.test/", "shop_web", false, route, ["10.0.0.2:80"])];
            Assert.DoesNotContain("HOME", CaddyfileWriter.Write(items), StringComparison.Ordinal);
            Assert.Contains("app.test/", CaddyfileWriter.DescribeRefusedRoutes(items), StringComparison.Ordinal);
        });
    }

    [Fact]
    public void Each_path_is_one_token_and_has_its_own_matcher()
    {
        var text = CaddyfileWriter.Write([
            new("app.test/a-b", "shop_web", false, new(80) { RedirectTo = "https://a.test/b c" }, []),
            new("app.test/a`b", "shop_web", false, new(80), []),
        ]);

        Assert.Contains("@_a-2d-b path /a-b /a-b/*", text, StringComparison.Ordinal);
        Assert.Contains("@_a-60-b path \"/a`b\" \"/a`b/*\"", text, StringComparison.Ordinal);
        Assert.Contains("redir \"https://a.test/b c\" 307", text, StringComparison.Ordinal);
    }

    [Fact]
    public void Routes_of_a_host_are_one_site_and_the_longest_path_is_first() =>
        Assert.Equal(
            """
            app.test {
            	tls internal
            	# shop_api
            	@_api path /api /api/*
            	handle @_api {
            		# Not exported: rate_limit
            		uri strip_prefix /api
            		reverse_proxy 10.0.0.2:80 10.0.0.3:80 {
            			lb_try_duration 10s
            			lb_retry_match {
            				method NONE
            			}
            		}
            	}
            	# shop_web
            	handle {
            		respond "Service shop_web has no ready task." 503
            	}
            }


            """.ReplaceLineEndings("\n"),
            CaddyfileWriter.Write([
                new IngressRouteItem(
                    "app.test/",
                    "shop_web",
                    false,
                    new IngressRoute(80) { Tls = IngressTlsKeywords.Internal },
                    []
                ),
                new IngressRouteItem(
                    "app.test/api",
                    "shop_api",
                    false,
                    new IngressRoute(80) { StripsPrefix = true, RateLimit = new RateLimit(1, TimeSpan.FromSeconds(1)) },
                    ["10.0.0.2:80", "10.0.0.3:80"]
                ),
            ])
        );
}
