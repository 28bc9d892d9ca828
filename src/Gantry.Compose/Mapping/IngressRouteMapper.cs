using System.Text.RegularExpressions;
using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Ingress;
using Gantry.Model.Networks;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>Maps <c>x-gantry.ingress</c> of a service: a host alone, or routes.</summary>
internal static class IngressRouteMapper
{
    public static readonly Dictionary<string, LoadBalancingPolicy> Policies = new()
    {
        ["round_robin"] = LoadBalancingPolicy.RoundRobin,
        ["least_requests"] = LoadBalancingPolicy.LeastRequests,
        ["random"] = LoadBalancingPolicy.Random,
        ["power_of_two"] = LoadBalancingPolicy.PowerOfTwo,
        ["hash"] = LoadBalancingPolicy.Hash,
    };

    private static readonly Dictionary<string, bool> PlainHttp = new() { ["redirect"] = false, ["serve"] = true };

    private static readonly Dictionary<string, bool> Protocols = new()
    {
        ["http"] = false,
        ["h2c"] = true,
        [BackendTlsMapper.Https] = false,
    };

    public static readonly Dictionary<char, TimeSpan> Periods = new()
    {
        ['s'] = TimeSpan.FromSeconds(1),
        ['m'] = TimeSpan.FromMinutes(1),
        ['h'] = TimeSpan.FromHours(1),
    };

    public static readonly ComposeKeyTable<ImmutableRecordBuilder<IngressRoute>> HeadersTable = new(
        "services.*.x-gantry.ingress[].headers",
        new Dictionary<string, Action<ImmutableRecordBuilder<IngressRoute>, YamlValue>>
        {
            ["request"] = static (d, v) => d.Value = d.Value with { RequestHeaders = ReadHeaders(v) },
            ["response"] = static (d, v) => d.Value = d.Value with { ResponseHeaders = ReadHeaders(v) },
        }
    );

    public static readonly ComposeKeyTable<ImmutableRecordBuilder<PathRewriteRule>> ReplaceTable = CreateRewriteTable(
        "replace"
    );

    public static readonly ComposeKeyTable<ImmutableRecordBuilder<PathRewriteRule>> RedirectRegexTable =
        CreateRewriteTable("redirect_regex");

    public static readonly ComposeKeyTable<ImmutableRecordBuilder<IngressHealthCheck>> HealthTable = new(
        "services.*.x-gantry.ingress[].health",
        new Dictionary<string, Action<ImmutableRecordBuilder<IngressHealthCheck>, YamlValue>>
        {
            ["interval"] = static (d, v) => d.Value = d.Value with { Interval = v.ReadDuration() ?? d.Value.Interval },
            ["path"] = static (d, v) => d.Value = d.Value with { Path = v.ReadNonEmptyString() ?? d.Value.Path },
        }
    );

    public static readonly ComposeKeyTable<ImmutableRecordBuilder<ForwardAuthPolicy>> ForwardAuthTable = new(
        "services.*.x-gantry.ingress[].forward_auth",
        new Dictionary<string, Action<ImmutableRecordBuilder<ForwardAuthPolicy>, YamlValue>>
        {
            ["address"] = static (d, v) => d.Value = d.Value with { Address = v.ReadNonEmptyString() ?? "" },
            ["copy_cookies"] = static (d, v) => d.Value = d.Value with { CopyCookies = [.. v.ReadStringList()] },
            ["copy_headers"] = static (d, v) => d.Value = d.Value with { CopyHeaders = [.. v.ReadStringList()] },
        }
    );

    public static readonly ComposeKeyTable<ImmutableRecordBuilder<IngressRoute>> TimeoutsTable = new(
        "services.*.x-gantry.ingress[].timeouts",
        new Dictionary<string, Action<ImmutableRecordBuilder<IngressRoute>, YamlValue>>
        {
            ["connect"] = static (d, v) => d.Value = d.Value with { ConnectTimeout = v.ReadDuration() ?? default },
            ["idle"] = static (d, v) => d.Value = d.Value with { IdleTimeout = v.ReadDuration() ?? default },
            ["response"] = static (d, v) => d.Value = d.Value with { ResponseTimeout = v.ReadDuration() ?? default },
        }
    );

    public static readonly ComposeKeyTable<ImmutableRecordBuilder<IngressRoute>> Table = new(
        "services.*.x-gantry.ingress[]",
        new Dictionary<string, Action<ImmutableRecordBuilder<IngressRoute>, YamlValue>>
        {
            ["allow"] = static (d, v) => d.Value = d.Value with { Allow = [.. ReadRanges(v)] },
            ["backend_tls"] = static (d, v) => d.Value = d.Value with { BackendTls = BackendTlsMapper.Read(v) },
            ["basic_auth"] = static (d, v) => d.Value = d.Value with { BasicAuth = v.ReadNonEmptyString() },
            ["basic_auth_users"] = static (d, v) => d.Value = d.Value with { BasicAuthUsers = ReadUsers(v) },
            ["compress"] = static (d, v) => d.Value = d.Value with { Compresses = v.ReadBool() ?? false },
            ["cors_origins"] = static (d, v) => d.Value = d.Value with { CorsOrigins = [.. v.ReadStringList()] },
            ["deny"] = static (d, v) => d.Value = d.Value with { Deny = [.. ReadRanges(v)] },
            ["forward_auth"] = static (d, v) => d.Value = d.Value with { ForwardAuth = ReadForwardAuth(v) },
            ["headers"] = static (d, v) => HeadersTable.Read(v, d),
            ["health"] = static (d, v) => d.Value = d.Value with { Health = ReadHealth(v) },
            ["host"] = static (d, v) => d.Value = d.Value with { Hosts = [.. d.Value.Hosts, .. ReadHosts(v)] },
            ["hosts"] = static (d, v) => d.Value = d.Value with { Hosts = [.. d.Value.Hosts, .. ReadHosts(v)] },
            ["maintenance"] = static (d, v) => d.Value = d.Value with { Maintenance = ReadMaintenance(v) },
            ["max_body_size"] = static (d, v) => d.Value = d.Value with { MaxBodyBytes = v.ReadByteSize() ?? 0 },
            ["path"] = static (d, v) => d.Value = d.Value with { Paths = [.. d.Value.Paths, .. ReadPaths(v)] },
            ["paths"] = static (d, v) => d.Value = d.Value with { Paths = [.. d.Value.Paths, .. ReadPaths(v)] },
            ["policy"] = static (d, v) =>
                d.Value = v.TryChoice(Policies, out var policy) ? d.Value with { Policy = policy } : d.Value,
            ["port"] = static (d, v) => d.Value = d.Value with { Port = GantryExtensionMapper.ReadPort(v) },
            ["protocol"] = static (d, v) =>
                d.Value = v.TryChoice(Protocols, out var isH2c) ? d.Value with { IsH2c = isH2c } : d.Value,
            ["plain_http"] = static (d, v) =>
                d.Value = v.TryChoice(PlainHttp, out var allows) ? d.Value with { AllowsHttp = allows } : d.Value,
            ["rate_burst"] = static (d, v) => d.Value = d.Value with { RateBurst = v.ReadInt(min: 1) ?? 0 },
            ["rate_limit"] = static (d, v) => d.Value = d.Value with { RateLimit = ReadRate(v) },
            ["redirect"] = static (d, v) => d.Value = d.Value with { RedirectTo = ReadTarget(v) },
            ["redirect_permanent"] = static (d, v) => d.Value = d.Value with { IsPermanent = v.ReadBool() ?? false },
            ["redirect_regex"] = static (d, v) =>
                d.Value = d.Value with { RedirectRegex = ReadReplacement(v, RedirectRegexTable) },
            ["replace"] = static (d, v) => d.Value = d.Value with { Replace = ReadReplacement(v, ReplaceTable) },
            ["retry"] = static (d, v) => d.Value = d.Value with { NeverRepeats = v.ReadBool() is false },
            ["sticky"] = static (d, v) => d.Value = d.Value with { IsSticky = v.ReadBool() ?? false },
            ["strip_prefix"] = static (d, v) => d.Value = d.Value with { StripsPrefix = v.ReadBool() ?? false },
            ["tls"] = static (d, v) => d.Value = WithTls(d.Value, v.ReadNonEmptyString()),
            ["timeouts"] = static (d, v) => TimeoutsTable.Read(v, d),
        }
    );

    public static void Read(ServiceDeclaration service, YamlValue value)
    {
        foreach (var item in value.Node is YamlNode.Sequence ? value.ReadItems() : [value])
        {
            var builder = new ImmutableRecordBuilder<IngressRoute>(new IngressRoute(0));
            if (item.Node is YamlNode.Scalar)
                builder.Value = builder.Value with { Hosts = [.. ReadHosts(item)] };
            else
                Table.Read(item, builder);
            if (builder.Value is { BasicAuth: not null, BasicAuthUsers: not null })
                item.ReportError(
                    "conflict",
                    $"{item.Path} has both basic_auth and basic_auth_users.",
                    "Remove one of them."
                );
            if (builder.Value is { RateBurst: > 0, RateLimit: null })
                item.ReportError("no_effect", $"{item.Path} has rate_burst without rate_limit.", "Add `rate_limit:`.");
            builder.Value = BackendTlsMapper.Complete(item, builder.Value, service.Scope.Bundle);
            service.Ingress.Add((builder.Value, item));
        }
    }

    /// <summary>Fills in the port if the service has only one candidate. Without any, the image decides.</summary>
    /// <param name="labels">
    /// The labels of the service and its containers; used if there is no <c>x-gantry.ingress</c>.
    /// </param>
    public static IReadOnlyList<IngressRoute> Complete(
        ServiceDeclaration service,
        IReadOnlyList<PublishedPort> published,
        IReadOnlyDictionary<string, string> labels
    )
    {
        var ports = GetPorts(published, service.Container);
        var routes =
            service.Ingress.Count > 0
                ? service.Ingress
                : [.. new IngressLabelMapper(service, labels).ReadRoutes().Select(route => (route, service.Value))];
        foreach (var (_, value) in routes.Where(r => r.Route is { Port: 0, RedirectTo: null } && ports.Count > 1))
            value.ReportError(
                "bad_port",
                $"{value.Path} must set the container port for its ingress: the service has several ports: {string.Join(" and ", ports)}.",
                "Add `port:` with the one on which the service answers HTTP."
            );

        foreach (
            var (_, value) in routes.Where(r =>
                r.Route.Tls is IngressTlsKeywords.Auto or IngressTlsKeywords.Internal && r.Route.Hosts.Count == 0
            )
        )
            value.ReportError(
                "bad_tls",
                $"{value.Path} needs fully qualified host names (such as app.example.com) to get a certificate.",
                "Set `host:`, or set `tls:` to the name of a stored certificate: gantry certificate create NAME --cert FILE --key FILE."
            );
        return [.. routes.Select(r => CompleteRoute(r.Route, service, ports.FirstOrDefault()))];
    }

    /// <param name="tls">As the file has it; null if it has none.</param>
    public static IngressRoute WithTls(IngressRoute route, string? tls) =>
        tls == IngressTlsKeywords.Off ? route with { IsTlsOff = true } : route with { Tls = tls };

    private static IngressRoute CompleteRoute(IngressRoute route, ServiceDeclaration service, int port) =>
        route with
        {
            Port = route.Port == 0 ? port : route.Port,
            BasicAuth = GetFullSecretName(route.BasicAuth, service),
        };

    // Secrets of the stack are known by their names in the file.
    private static string? GetFullSecretName(string? name, ServiceDeclaration service) =>
        name is not null && service.Scope.DeclaredSecrets.TryGetValue(name, out var declared) ? declared.Name : name;

    private static IEnumerable<string> ReadHosts(YamlValue value)
    {
        foreach (var word in value.ReadStringList())
        {
            var host = IngressHostNameNormalizer.Normalize(word);
            if (IngressHostNameNormalizer.IsValid(host))
                yield return host;
            else
                value.ReportError(
                    "bad_host",
                    $"{value.Path} must be a host name, but it is {ComposeProblemCollector.Quote(word)}.",
                    "For example app.example.com, or *.example.com for all direct subdomains of example.com."
                );
        }
    }

    public static bool IsPath(string text) =>
        text.StartsWith('/') && !text.Any(c => char.IsControl(c) || c is ' ' or '?' or '#' or '*');

    public static bool IsHeader(string name, string value) =>
        name.Length > 0
        && !value.Any(char.IsControl)
        && name.All(c => char.IsAsciiLetterOrDigit(c) || "!#$%&'*+-.^_`|~".Contains(c, StringComparison.Ordinal));

    /// <summary>Returns the TCP ports of a container that its service publishes or exposes.</summary>
    public static List<int> GetPorts(IEnumerable<PublishedPort> published, ContainerSpec container) =>
        [
            .. published
                .Where(p => p.Protocol == "tcp")
                .Select(p => p.Target)
                .Union(
                    container
                        .Expose.Select(ContainerPort.ParseExposed)
                        .OfType<ContainerPort>()
                        .Where(p => !p.Protocol.Equals("udp", StringComparison.OrdinalIgnoreCase))
                        .Select(p => p.Port)
                ),
        ];

    private static ForwardAuthPolicy ReadForwardAuth(YamlValue value)
    {
        var builder = new ImmutableRecordBuilder<ForwardAuthPolicy>(new ForwardAuthPolicy(""));
        ForwardAuthTable.Read(value, builder);
        if (!ForwardAuthPolicy.IsAddress(builder.Value.Address))
            value.ReportError(
                "bad_url",
                $"{value.Path}.address must be a URL without a user name.",
                "For example http://authelia:9091/api/authz/forward-auth."
            );
        return builder.Value;
    }

    private static IEnumerable<string> ReadPaths(YamlValue value)
    {
        foreach (var word in value.ReadStringList())
        {
            if (IsPath(word.EndsWith('*') ? word[..^1] : word))
                yield return word;
            else
                value.ReportError(
                    "bad_path",
                    $"{value.Path} must be a path prefix that starts with '/', but it is {ComposeProblemCollector.Quote(word)}.",
                    "For example /api, which also matches /api/users."
                );
        }
    }

    private static IngressHealthCheck ReadHealth(YamlValue value)
    {
        var builder = new ImmutableRecordBuilder<IngressHealthCheck>(IngressHealthCheck.Default);
        HealthTable.Read(value, builder);
        if (!IsPath(builder.Value.Path))
            value.ReportError(
                "bad_path",
                $"{value.Path}.path must be a path that starts with '/', but it is {ComposeProblemCollector.Quote(builder.Value.Path)}.",
                "For example /healthz."
            );
        if (builder.Value.Interval < TimeSpan.FromSeconds(1) || builder.Value.Interval > TimeSpan.FromHours(1))
            value.ReportError("bad_duration", $"{value.Path}.interval must be from 1s to 1h.", "For example 10s.");
        return builder.Value;
    }

    private static IEnumerable<string> ReadRanges(YamlValue value)
    {
        foreach (var word in value.ReadStringList())
        {
            if (IpRangeNormalizer.Normalize(word) is { } range)
                yield return range;
            else
                value.ReportError(
                    "bad_address",
                    $"{value.Path} must be an IP address or a CIDR range, but it is {ComposeProblemCollector.Quote(word)}.",
                    "For example 192.0.2.0/24."
                );
        }
    }

    private static Dictionary<string, string> ReadHeaders(YamlValue value)
    {
        var headers = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (var (name, text) in value.ReadStringMap())
        {
            if (IsHeader(name, text))
                headers[name] = text;
            else
                value.ReportError(
                    "bad_header",
                    $"{value.Path} has an invalid HTTP header: {ComposeProblemCollector.Quote(name)}.",
                    "Use a name such as X-Frame-Options and a value without line breaks."
                );
        }

        return headers;
    }

    /// <returns>Null if the text is a regular expression.</returns>
    public static string? FindPatternError(string pattern)
    {
        try
        {
            _ = new Regex(pattern);
            return null;
        }
        catch (ArgumentException ex)
        {
            return ex.Message;
        }
    }

    /// <summary>Whether the text has the form <c>NAME:HASH</c>, with a hash that the ingress can check.</summary>
    public static bool IsUser(string text) =>
        text.Split(':', 2) is [[_, ..], var hash]
        && ((string[])["$2", "$apr1$", "{SHA}"]).Any(prefix => hash.StartsWith(prefix, StringComparison.Ordinal));

    private static List<string> ReadUsers(YamlValue value)
    {
        List<string> users = [.. value.ReadStringList()];
        if (!users.TrueForAll(IsUser))
            value.ReportError(
                "bad_user",
                $"{value.Path} must be a list of NAME:HASH.",
                "Create each with `htpasswd -nB NAME`, and write every $ as $$."
            );
        return users;
    }

    private static ComposeKeyTable<ImmutableRecordBuilder<PathRewriteRule>> CreateRewriteTable(string key) =>
        new(
            $"services.*.x-gantry.ingress[].{key}",
            new Dictionary<string, Action<ImmutableRecordBuilder<PathRewriteRule>, YamlValue>>
            {
                ["pattern"] = static (d, v) => d.Value = d.Value with { Pattern = ReadPattern(v) },
                ["with"] = static (d, v) => d.Value = d.Value with { With = v.ReadString() ?? "" },
            }
        );

    private static string ReadPattern(YamlValue value)
    {
        var pattern = value.ReadNonEmptyString() ?? "";
        if (FindPatternError(pattern) is { } error)
            value.ReportError("bad_pattern", $"{value.Path} is not a regular expression: {error}");
        return pattern;
    }

    private static PathRewriteRule? ReadReplacement(
        YamlValue value,
        ComposeKeyTable<ImmutableRecordBuilder<PathRewriteRule>> table
    )
    {
        var builder = new ImmutableRecordBuilder<PathRewriteRule>(new PathRewriteRule("", ""));
        table.Read(value, builder);
        if (builder.Value.Pattern.Length > 0)
            return builder.Value;
        value.ReportError(
            "bad_pattern",
            $"{value.Path} needs a pattern.",
            "For example {pattern: ^/old/, with: /new/}."
        );
        return null;
    }

    private static string? ReadTarget(YamlValue value)
    {
        var target = value.ReadNonEmptyString();
        if (
            target is null
            || (
                Uri.TryCreate(target, UriKind.Absolute, out var url)
                && url.Scheme is "http" or "https"
                && !target.Any(char.IsControl)
            )
        )
            return target;
        value.ReportError(
            "bad_url",
            $"{value.Path} must be a URL, but it is {value.Shown}.",
            "For example https://www.example.com. If the URL has no path, the path of the request is kept."
        );
        return null;
    }

    // A variable always gives a text.
    private static string? ReadMaintenance(YamlValue value) =>
        value.Node is YamlNode.Scalar scalar && (scalar.Kind == ScalarKind.Bool || bool.TryParse(scalar.Text, out _))
            ? value.ReadBool() is true
                ? "This service is down for maintenance. Try again later."
                : null
            : value.ReadNonEmptyString();

    private static RateLimit? ReadRate(YamlValue value)
    {
        if (value.ReadNonEmptyString() is not { } text)
            return null;
        if (
            text.Split('/') is [var count, [var unit]]
            && int.TryParse(count, out var requests)
            && requests > 0
            && Periods.TryGetValue(unit, out var per)
        )
            return new RateLimit(requests, per);
        value.ReportError(
            "bad_rate",
            $"{value.Path} must be a number of requests per second, minute or hour, but it is {value.Shown}.",
            "For example 10/s, 100/m or 1000/h."
        );
        return null;
    }
}
