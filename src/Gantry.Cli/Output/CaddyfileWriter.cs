using System.Net;
using System.Text;
using Gantry.Model.Api;
using Gantry.Model.Ingress;

namespace Gantry.Cli.Output;

/// <summary>
/// Writes routes as a configuration for Caddy 2. Options that Caddy does not support are written as comments. A route
/// that restricts access answers 403, because its guard is not exported.
/// </summary>
internal static class CaddyfileWriter
{
    private const char Indent = '\t';

    /// <summary>Caddy replaces these before it reads the file, even inside quotes, and nothing escapes them.</summary>
    private const string EnvironmentPlaceholder = "{$";

    /// <param name="resolver">The node's DNS server for host processes. Null: Caddy knows only the tasks that are ready now.</param>
    public static string Write(IReadOnlyList<IngressRouteItem> routes, IPEndPoint? resolver = null)
    {
        var text = new StringBuilder();
        foreach (
            var site in routes
                .GroupBy(r => r.Route[..r.Route.IndexOf('/', StringComparison.Ordinal)])
                .OrderBy(g => g.Key, StringComparer.Ordinal)
        )
        {
            var tls = site.Select(r => r.Options.Tls).FirstOrDefault(t => t is not null);
            text.Append(tls is null ? $"http://{(site.Key == "*" ? "" : site.Key)}" : site.Key).Append(" {\n");
            if (tls == IngressTlsKeywords.Internal)
                text.Append(Indent).Append("tls internal\n");
            else if (tls is not (null or IngressTlsKeywords.Auto))
                text.Append(Indent)
                    .Append(
                        $"# The certificate {tls} is stored in the cluster. Add your own copy of it here: tls CERT KEY\n"
                    );

            if (site.All(route => CanWrite(route.Options)))
                AddRoutes(text, site, resolver);
            else
                text.Append(Indent).Append("respond \"The routes of this host cannot be exported.\" 503\n");
            text.Append("}\n\n");
        }

        return text.ToString();
    }

    /// <returns>A warning that names the routes that do not reach their tasks; null if there are none.</returns>
    public static string? DescribeRefusedRoutes(IReadOnlyList<IngressRouteItem> routes)
    {
        var guarded = routes.Where(route => route.Options.RestrictsAccess()).Select(route => route.Route).ToList();
        var unwritable = routes.Where(route => !CanWrite(route.Options)).Select(route => route.Route).ToList();
        List<string> warnings = [];
        if (guarded.Count > 0)
            warnings.Add(
                $"The Caddyfile answers 403 for {string.Join(", ", guarded)}, because basic_auth, forward_auth, allow and deny are not exported. Send these requests to Gantry's ingress."
            );
        if (unwritable.Count > 0)
            warnings.Add(
                $"The Caddyfile answers 503 for the hosts of {string.Join(", ", unwritable)}, because Caddy would misread a text with '{EnvironmentPlaceholder}' or the name of a header. Change it, or send these requests to Gantry's ingress."
            );
        return warnings.Count > 0 ? string.Join(' ', warnings) : null;
    }

    // Deployers write these texts, and Caddy runs on a node.
    private static bool CanWrite(IngressRoute route)
    {
        var headers = route.RequestHeaders.Concat(route.ResponseHeaders).ToList();
        string?[] texts =
        [
            route.Maintenance,
            route.RedirectTo,
            route.BackendTls?.ServerName,
            .. route.Paths,
            .. headers.Select(header => header.Value),
        ];
        return headers.TrueForAll(header => char.IsAsciiLetter(header.Key[0]) && IsWord(header.Key))
            && !texts.Any(text => text?.Contains(EnvironmentPlaceholder, StringComparison.Ordinal) == true);
    }

    // The longest path first, as in the cluster.
    private static void AddRoutes(StringBuilder text, IGrouping<string, IngressRouteItem> site, IPEndPoint? resolver)
    {
        foreach (var route in site.OrderByDescending(r => r.Route.Length).ThenBy(r => r.Route, StringComparer.Ordinal))
            AddRoute(text, route, route.Route[site.Key.Length..].TrimEnd('/'), resolver);
    }

    private static void AddRoute(StringBuilder text, IngressRouteItem item, string path, IPEndPoint? resolver)
    {
        var options = item.Options;
        text.Append(Indent).Append($"# {item.Service}\n");
        var below = options.Paths.Contains($"{path}*") ? $"{path}*" : $"{path}/*";
        if (path.Length > 0)
            text.Append(Indent).Append($"@{ToMatcherName(path)} path {ToToken(path)} {ToToken(below)}\n");
        text.Append(Indent).Append(path.Length > 0 ? $"handle @{ToMatcherName(path)} {{\n" : "handle {\n");
        foreach (var line in BuildDirectives(options, path).Concat(BuildHandler(item, options, resolver)))
            text.Append(Indent).Append(Indent).Append(line).Append('\n');
        text.Append(Indent).Append("}\n");
    }

    private static IEnumerable<string> BuildDirectives(IngressRoute options, string path)
    {
        foreach (
            var (key, isSet) in new[]
            {
                ("allow or deny", options.Allow.Count + options.Deny.Count > 0),
                ("cors_origins", options.CorsOrigins.Count > 0),
                ("forward_auth", options.ForwardAuth is not null),
                ("basic_auth", options.NeedsPassword()),
                ("health", options.Health is not null),
                ("plain_http", options is { AllowsHttp: true, Tls: not null }),
                ("rate_limit", options.RateLimit is not null),
                ("redirect_regex", options.RedirectRegex is not null),
                ("replace", options.Replace is not null),
            }
        )
        {
            if (isSet)
                yield return $"# Not exported: {key}";
        }

        if (options.Compresses)
            yield return "encode gzip";
        if (options.MaxBodyBytes > 0)
            yield return $"request_body {{ max_size {options.MaxBodyBytes} }}"
                .Replace("{ ", "{\n\t\t\t", StringComparison.Ordinal)
                .Replace(" }", "\n\t\t}", StringComparison.Ordinal);
        foreach (var (name, value) in options.ResponseHeaders)
            yield return value.Length > 0 ? $"header {name} {Quote(value)}" : $"header -{name}";
        if (options.StripsPrefix && path.Length > 0)
            yield return $"uri strip_prefix {ToToken(path)}";
    }

    private static List<string> BuildHandler(IngressRouteItem item, IngressRoute options, IPEndPoint? resolver)
    {
        if (FormatFixedResponse(item, options) is { } response)
            return [response];
        var backends = string.Join(' ', item.Backends.Select(b => options.IsH2c ? $"h2c://{b}" : b));
        return
        [
            $"reverse_proxy {backends} {{",
            .. BuildProxyOptions(item, options, resolver).Select(line => Indent + line),
            "}",
        ];
    }

    private static IEnumerable<string> BuildProxyOptions(
        IngressRouteItem item,
        IngressRoute options,
        IPEndPoint? resolver
    )
    {
        // A release removes a task before Caddy has reloaded the file, and a retry keeps the list that it began with.
        // So Caddy asks DNS for each attempt, and uses the listed tasks only if that fails.
        if (resolver is not null && item.Stack is { } stack)
        {
            yield return $"dynamic a tasks.{item.Service[(stack.Length + 1)..]}.{stack}.gantry.internal {options.Port} {{";
            yield return $"{Indent}resolvers {resolver}";
            yield return $"{Indent}refresh 100ms";
            yield return "}";
        }

        // Caddy always retries if it could not connect. Without a matcher, it also repeats a GET that has reached a task.
        yield return "lb_try_duration 10s";
        yield return "lb_retry_match {";
        yield return $"{Indent}method NONE";
        yield return "}";
        foreach (var (name, value) in options.RequestHeaders)
            yield return value.Length > 0 ? $"header_up {name} {Quote(value)}" : $"header_up -{name}";
        if (options.GetProtocol().Tls is not { } tls)
            yield break;

        yield return "transport http {";
        yield return $"{Indent}tls";
        yield return $"{Indent}tls_server_name {Quote(tls.ServerName!)}";
        if (tls.SkipsVerification)
            yield return $"{Indent}tls_insecure_skip_verify";
        if (tls.Ca is not null)
            yield return $"{Indent}# Add the file of backend_tls.ca here: tls_trusted_ca_certs FILE";
        yield return "}";
    }

    private static string? FormatFixedResponse(IngressRouteItem item, IngressRoute options)
    {
        if (options.RestrictsAccess())
            return "respond 403";
        if (options.Maintenance is { } text)
            return $"respond {Quote(text)} 503";
        if (options.RedirectTo is { } to)
        {
            var rest = new Uri(to).AbsolutePath == "/" && !to.EndsWith('/') ? "{uri}" : "";
            var target = IsWord(to) ? to + rest : $"{Quote(to)[..^1]}{rest}\"";
            return $"redir {target} {(options.IsPermanent ? 308 : 307)}";
        }

        return item.Backends.Count == 0 ? $"respond {Quote($"Service {item.Service} has no ready task.")} 503" : null;
    }

    private static string ToMatcherName(string path) =>
        string.Concat(
            path.Select(c =>
                char.IsAsciiLetterOrDigit(c) ? $"{c}"
                : c == '/' ? "_"
                : $"-{(int)c:x}-"
            )
        );

    private static bool IsWord(string text) => text.All(c => char.IsAsciiLetterOrDigit(c) || "-_.~/:*".Contains(c));

    private static string ToToken(string text) => IsWord(text) ? text : Quote(text);

    private static string Quote(string text) =>
        $"\"{text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal).Replace("{", "\\{", StringComparison.Ordinal)}\"";
}
