using System.Collections.ObjectModel;
using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Ingress;

/// <summary>
/// Which HTTP requests from outside the cluster a service answers, and how they are passed on
/// (<c>x-gantry.ingress</c>).
/// </summary>
/// <param name="Port">The port in the container. 0: the only TCP port that the image exposes.</param>
public sealed record IngressRoute(int Port)
{
    private static readonly TimeSpan DefaultConnectTimeout = TimeSpan.FromSeconds(10);

    /// <summary>
    /// In lower case, without port and trailing dot. <c>*.example.com</c> stands for every name with exactly one label
    /// before <c>example.com</c>. Empty: every host.
    /// </summary>
    public IReadOnlyList<string> Hosts
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>
    /// Whole segments at the beginning of the path: <c>/api</c> stands for <c>/api</c> and <c>/api/users</c>, and
    /// <c>/api*</c> also for <c>/api.php</c>. Empty: every path.
    /// </summary>
    public IReadOnlyList<string> Paths
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary><see cref="IngressTlsKeywords"/>, or the name of a certificate. Null: plain HTTP only.</summary>
    public string? Tls { get; init; }

    /// <summary>Whether the file says <c>tls: off</c>, instead of leaving the choice to Gantry.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsTlsOff { get; init; }

    /// <summary>Whether Gantry has chosen <see cref="Tls"/>. The redirect to HTTPS then waits for the certificate.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsTlsDefault { get; init; }

    /// <summary>With TLS: plain HTTP is answered too, instead of redirected.</summary>
    public bool AllowsHttp { get; init; }

    /// <summary>The part of the path that matched is removed.</summary>
    public bool StripsPrefix { get; init; }

    /// <summary>Applied to the path after <see cref="StripsPrefix"/>.</summary>
    public PathRewriteRule? Replace { get; init; }

    /// <summary>The redirect target. If it has no path, the request's path is kept.</summary>
    public string? RedirectTo { get; init; }

    /// <summary>Redirects only the requests whose whole URL matches.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public PathRewriteRule? RedirectRegex { get; init; }

    /// <summary>The redirect may be remembered by clients.</summary>
    public bool IsPermanent { get; init; }

    /// <summary>Request headers to set; an empty value removes one.</summary>
    [Masked(MaskRule.UnlessLiteral)]
    public IReadOnlyDictionary<string, string> RequestHeaders
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>Response headers to set; an empty value removes one.</summary>
    [Masked(MaskRule.UnlessLiteral)]
    public IReadOnlyDictionary<string, string> ResponseHeaders
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>Full name of a secret with lines as written by <c>htpasswd</c>. Null: no password.</summary>
    public string? BasicAuth { get; init; }

    /// <summary>Such lines themselves, instead of a secret. Null: none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    [Masked(MaskRule.Always)]
    public IReadOnlyList<string>? BasicAuthUsers { get; init; }

    /// <summary>Null: no other service is asked whether a request may pass.</summary>
    public ForwardAuthPolicy? ForwardAuth { get; init; }

    /// <summary>
    /// Origins whose pages may read the responses, or <c>*</c>. Empty: the service handles CORS itself.
    /// </summary>
    public IReadOnlyList<string> CorsOrigins
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Text responses are compressed for clients that accept it.</summary>
    public bool Compresses { get; init; }

    /// <summary>CIDR. Empty: every address.</summary>
    public IReadOnlyList<string> Allow
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>CIDR, refused even if allowed.</summary>
    public IReadOnlyList<string> Deny
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Null: no limit.</summary>
    public RateLimit? RateLimit { get; init; }

    /// <summary>How many requests of <see cref="RateLimit"/> may come at once. 0: all of one period.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int RateBurst { get; init; }

    /// <summary>0: no limit.</summary>
    public long MaxBodyBytes { get; init; }

    /// <summary>Whether a cookie keeps each client on the task that first served it.</summary>
    public bool IsSticky { get; init; }

    public LoadBalancingPolicy Policy { get; init; }

    /// <summary>Null: a task gets requests as long as it is ready.</summary>
    public IngressHealthCheck? Health { get; init; }

    /// <summary>A request that a task may have received is not sent again, even if its method is safe.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool NeverRepeats { get; init; }

    /// <summary>How long a request waits for a task to accept a connection; 0: the default.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public TimeSpan ConnectTimeout { get; init; }

    /// <summary>How long a task may take to begin its answer; 0: as long as the client waits.</summary>
    public TimeSpan ResponseTimeout { get; init; }

    /// <summary>How long a request or stream may be idle; 0: as long as both sides keep it open.</summary>
    public TimeSpan IdleTimeout { get; init; }

    /// <summary>Whether the tasks use HTTP/2 without TLS. gRPC requests always use it.</summary>
    public bool IsH2c { get; init; }

    /// <summary>Set if the tasks speak HTTPS; otherwise null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public BackendTlsPolicy? BackendTls { get; init; }

    /// <summary>
    /// The maintenance message that clients receive with status 503; null if the route is not in maintenance.
    /// </summary>
    [Masked(MaskRule.Message)]
    public string? Maintenance { get; init; }

    /// <summary>
    /// The hosts and paths that no other route of the stack may claim: <c>app.example.com/api</c>, or <c>*/</c> for
    /// every host.
    /// </summary>
    public IEnumerable<string> Claims =>
        from host in Hosts.DefaultIfEmpty("*")
        from path in Paths.DefaultIfEmpty("/")
        select $"{host}{(ToPrefix(path) is { Length: > 0 } prefix ? prefix : "/")}";

    /// <summary>Returns one of <see cref="Paths"/> without a star or slash at its end; empty for every path.</summary>
    public static string ToPrefix(string path) => path.TrimEnd('*').TrimEnd('/');

    public TimeSpan GetConnectTimeout() => ConnectTimeout > TimeSpan.Zero ? ConnectTimeout : DefaultConnectTimeout;

    /// <summary>Returns what the tasks speak, with the default of the server name filled in.</summary>
    public BackendProtocol GetProtocol() =>
        new(
            IsH2c,
            BackendTls is { ServerName: null }
                ? BackendTls with
                {
                    ServerName = FindExactHost() ?? "localhost",
                }
                : BackendTls
        );

    /// <returns>The first host that is no wildcard; null if there is none.</returns>
    public string? FindExactHost() => Hosts.FirstOrDefault(host => !IngressHostNameNormalizer.IsWildcard(host));

    /// <summary>Whether a public CA can verify each of its hosts over HTTP.</summary>
    public bool HasOnlyPublicHosts() => Hosts.Count > 0 && Hosts.All(IngressHostNameNormalizer.IsPublic);

    /// <summary>Returns each host with each path, as from <see cref="ToPrefix"/>. The host is null for every host.</summary>
    public IEnumerable<(string? Host, string Prefix)> ListAddresses() =>
        from host in Hosts.DefaultIfEmpty()
        from path in Paths.DefaultIfEmpty("/")
        select (host, ToPrefix(path));

    /// <summary>Whether it passes requests on, and does not answer all of them itself.</summary>
    public bool NeedsTasks() => RedirectTo is null && Maintenance is null;

    /// <summary>Whether it has all <see cref="Claims"/> of the other route.</summary>
    public bool Covers(IngressRoute other) => !other.Claims.Except(Claims).Any();

    /// <summary>Whether it sends the requests of the other route to the same port.</summary>
    public bool Serves(IngressRoute other) => NeedsTasks() && Port == other.Port && Covers(other);

    public bool NeedsPassword() => BasicAuth is not null || BasicAuthUsers is not null;

    /// <summary>Whether the route keeps some clients out.</summary>
    public bool RestrictsAccess() => NeedsPassword() || ForwardAuth is not null || Allow.Count + Deny.Count > 0;
}

/// <summary>What the tasks of a route speak.</summary>
/// <param name="Tls">Null for plain text.</param>
public sealed record BackendProtocol(bool IsH2c, BackendTlsPolicy? Tls = null);

/// <summary>A pattern and replacement for rewriting request paths.</summary>
/// <param name="Pattern">A regular expression, for the path.</param>
/// <param name="With">May use groups of the pattern: <c>/$1</c>.</param>
public sealed record PathRewriteRule(string Pattern, string With);

/// <summary>
/// A request that each ingress sends to each task of a route. A task that returns status 400 or above, or times out,
/// receives no traffic.
/// </summary>
/// <param name="Interval">The time between checks, which is also their timeout.</param>
public sealed record IngressHealthCheck(string Path, TimeSpan Interval)
{
    public static readonly IngressHealthCheck Default = new("/", TimeSpan.FromSeconds(10));
}
