using System.Text.Json.Nodes;
using Gantry.Compose.Mapping;
using Gantry.Model.Ingress;
using Gantry.Model.Stacks;
using static Gantry.Compose.Writing.ComposeDocumentBuilder;

namespace Gantry.Compose.Writing;

/// <summary>Writes a route of <c>x-gantry.ingress</c>.</summary>
internal static class IngressRouteWriter
{
    public static JsonObject ToJson(IngressRoute route, StackSpec stack) =>
        AddForwardingRules(
                AddAccessRules(new JsonObject().Add("port", route.Port > 0, () => route.Port), route, stack),
                route
            )
            .Add("hosts", route.Hosts.Count > 0, () => WriteTexts(route.Hosts))
            .Add("paths", route.Paths.Count > 0, () => WriteTexts(route.Paths))
            .Add("plain_http", route.AllowsHttp, () => "serve")
            .Add("tls", route is { IsTlsOff: true } or { Tls: not null, IsTlsDefault: false }, () =>
                WriteText(route.Tls ?? IngressTlsKeywords.Off)
            );

    private static JsonObject AddAccessRules(JsonObject tree, IngressRoute route, StackSpec stack) =>
        tree.Add("allow", route.Allow.Count > 0, () => WriteTexts(route.Allow))
            .Add("backend_tls", route.BackendTls is not null, () => ToJson(route.BackendTls!))
            .Add("basic_auth", route.BasicAuth is not null, () => WriteSecretName(route.BasicAuth!, stack))
            .Add("basic_auth_users", route.BasicAuthUsers is not null, () => WriteTexts(route.BasicAuthUsers!))
            .Add("compress", route.Compresses, () => true)
            .Add("cors_origins", route.CorsOrigins.Count > 0, () => WriteTexts(route.CorsOrigins))
            .Add("forward_auth", route.ForwardAuth is not null, () => ToJson(route.ForwardAuth!))
            .Add("deny", route.Deny.Count > 0, () => WriteTexts(route.Deny))
            .Add("maintenance", route.Maintenance is not null, () => WriteText(route.Maintenance!))
            .Add("max_body_size", route.MaxBodyBytes > 0, () => WriteBytes(route.MaxBodyBytes))
            .Add("rate_burst", route.RateBurst > 0, () => route.RateBurst)
            .Add("rate_limit", route.RateLimit is not null, () => FormatRate(route.RateLimit!));

    private static JsonObject AddForwardingRules(JsonObject tree, IngressRoute route)
    {
        var headers = new JsonObject()
            .Add("request", route.RequestHeaders.Count > 0, () => WriteTexts(route.RequestHeaders))
            .Add("response", route.ResponseHeaders.Count > 0, () => WriteTexts(route.ResponseHeaders));
        var timeouts = new JsonObject()
            .Add("connect", route.ConnectTimeout > TimeSpan.Zero, () => WriteDuration(route.ConnectTimeout))
            .Add("idle", route.IdleTimeout > TimeSpan.Zero, () => WriteDuration(route.IdleTimeout))
            .Add("response", route.ResponseTimeout > TimeSpan.Zero, () => WriteDuration(route.ResponseTimeout));
        return tree.Add("headers", headers.Count > 0, () => headers)
            .Add("health", route.Health is not null, () =>
                new JsonObject
                {
                    ["interval"] = WriteDuration(route.Health!.Interval),
                    ["path"] = WriteText(route.Health.Path),
                }
            )
            .Add("policy", route.Policy != LoadBalancingPolicy.RoundRobin, () =>
                IngressRouteMapper.Policies.First(p => p.Value == route.Policy).Key
            )
            .Add("protocol", route.IsH2c, () => "h2c")
            .Add("protocol", route.BackendTls is not null, () => BackendTlsMapper.Https)
            .Add("redirect", route.RedirectTo is not null, () => WriteText(route.RedirectTo!))
            .Add("redirect_permanent", route.IsPermanent, () => true)
            .Add("redirect_regex", route.RedirectRegex is not null, () => ToJson(route.RedirectRegex!))
            .Add("replace", route.Replace is not null, () => ToJson(route.Replace!))
            .Add("retry", route.NeverRepeats, () => false)
            .Add("sticky", route.IsSticky, () => true)
            .Add("strip_prefix", route.StripsPrefix, () => true)
            .Add("timeouts", timeouts.Count > 0, () => timeouts);
    }

    private static JsonObject ToJson(BackendTlsPolicy tls) =>
        new JsonObject()
            .Add("ca", tls.Ca is not null, () => WriteText(tls.Ca!))
            .Add("server_name", tls.ServerName is not null, () => WriteText(tls.ServerName!))
            .Add("verify", tls.Ca is null, () => !tls.SkipsVerification);

    private static JsonObject ToJson(ForwardAuthPolicy policy) =>
        new JsonObject
        {
            ["address"] = WriteText(policy.Address),
            ["copy_headers"] = WriteTexts(policy.CopyHeaders),
        }.Add("copy_cookies", policy.CopyCookies is not null, () => WriteTexts(policy.CopyCookies!));

    private static JsonNode WriteSecretName(string name, StackSpec stack) =>
        WriteText(stack.Secrets.Any(s => s.Name == name) ? GetSecretKey(name, stack) : name);

    private static JsonObject ToJson(PathRewriteRule rule) =>
        new() { ["pattern"] = WriteText(rule.Pattern), ["with"] = WriteText(rule.With) };

    private static string FormatRate(RateLimit limit) =>
        $"{limit.Requests}/{(limit.Per == TimeSpan.FromSeconds(1) ? 's' : limit.Per == TimeSpan.FromMinutes(1) ? 'm' : 'h')}";
}
