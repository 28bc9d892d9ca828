using System.Text;
using Gantry.Http;
using Gantry.Ingress.Routing;
using Gantry.Model.Certificates;
using Gantry.Model.Ingress;
using Microsoft.AspNetCore.Http;

namespace Gantry.Ingress.Forwarding;

/// <summary>Handles external requests: answers ACME challenges itself and routes all other requests.</summary>
internal sealed class RequestHandler(
    RequestForwarder forwarder,
    ServiceRequestCounters counters,
    AccessLog log,
    TimeProvider time
)
{
    private const string ChallengePath = "/.well-known/acme-challenge/";
    private const int StandardHttpsPort = 443;

    private static readonly DirectResponse AmbiguousFraming = new(
        StatusCodes.Status400BadRequest,
        RequestFraming.AmbiguousMessage,
        "Connection",
        "close"
    );

    private readonly ForwardAuthCheck _auth = new(time);
    private readonly RequestHolder _holder = new(time);
    private readonly Lazy<ResponseCompressor> _compressor = new(() => new ResponseCompressor());
    private volatile ActiveConfiguration _current = new(IngressConfig.None);

    /// <summary>Replaces the route table. Requests in progress keep the previous one.</summary>
    public void Use(IngressRouteTable table, IngressConfig config)
    {
        _current = new ActiveConfiguration(config);
        _holder.Use(table);
    }

    public async Task HandleAsync(HttpContext http)
    {
        var startedAt = time.GetTimestamp();
        ServiceRoute? route = null;
        _current.Proxies?.Apply(http);
        try
        {
            (var rejection, route) = await TryHandleAsync(http);
            if (rejection is not null)
                await WriteAsync(http, rejection);
        }
        catch (Exception ex) when (!http.Response.HasStarted)
        {
            // Kestrel would send this status too, but only after the request has been logged.
            AccessLog.RecordFailure(http, "ingress", ex);
            http.Response.Clear();
            http.Response.StatusCode = StatusCodes.Status500InternalServerError;
        }
        finally
        {
            if (!http.Response.HasStarted && http.RequestAborted.IsCancellationRequested)
                http.Response.StatusCode = StatusCodes.Status499ClientClosedRequest;
            var elapsed = time.GetElapsedTime(startedAt);
            var service = route?.Upstream.Service ?? "-";
            counters.Count(service, IsFailure(http, route), elapsed);
            log.Write(http, service, elapsed);
        }
    }

    private static bool IsFailure(HttpContext http, ServiceRoute? route) =>
        http.Response.StatusCode >= 500 && route is { Rule.Maintenance: null, Upstream.IsPaused: false };

    private async Task<(DirectResponse? Refusal, ServiceRoute? Route)> TryHandleAsync(HttpContext http)
    {
        var request = http.Request;
        if (RequestFraming.IsAmbiguous(request))
            return (AmbiguousFraming, null);
        var path = request.Path.Value ?? "/";
        if (
            path.StartsWith(ChallengePath, StringComparison.Ordinal)
            && _current.Config.Challenges.FirstOrDefault(c => c.Token == path[ChallengePath.Length..]) is { } challenge
        )
            return (new DirectResponse(StatusCodes.Status200OK, challenge.Answer), null);
        if (await _holder.FindAsync(http) is not { } route)
            return (
                new DirectResponse(StatusCodes.Status404NotFound, "No service is configured for this host and path."),
                null
            );
        var rejection = route.Upstream.IsPaused
            ? new DirectResponse(
                StatusCodes.Status503ServiceUnavailable,
                $"Service {route.Upstream.Service} is paused.",
                "Retry-After",
                "10"
            )
            : FindRedirect(request, route.Rule)
                ?? RejectAmbiguousPath(http, route)
                ?? await route.Gate.CheckAsync(http)
                ?? await ProxyAsync(http, route);
        return (rejection, route);
    }

    // The path is forwarded unchanged. Reject it if the task could interpret it as a path that another route protects.
    private DirectResponse? RejectAmbiguousPath(HttpContext http, ServiceRoute route) =>
        RequestTarget.FromRequest(http) is { IsAmbiguous: true } target
        && target
            .GetInterpretations()
            .Select(path => _holder.Table.Find(RequestHolder.GetHostName(http.Request), path))
            .Any(other =>
                other is not null
                && other.Prefix != route.Prefix
                && other.Gate != route.Gate
                && other.Rule.RestrictsAccess()
            )
            ? new DirectResponse(
                StatusCodes.Status400BadRequest,
                "The path is ambiguous: it can also be read as that of a protected route."
            )
            : null;

    private Task<DirectResponse?> ProxyAsync(HttpContext http, ServiceRoute route)
    {
        if (
            route.Rule.CorsOrigins.Count > 0
            && HttpMethods.IsOptions(http.Request.Method)
            && http.Request.Headers.AccessControlRequestMethod.Count > 0
        )
        {
            RouteHeaders.ApplyToResponse(http, route.Rule);
            return Task.FromResult<DirectResponse?>(null);
        }

        RouteHeaders.SetForwarded(http, route);
        return route.Rule.ForwardAuth is { } policy
            ? _auth.RunAsync(http, route, policy, ForwardAsync)
            : ForwardAsync();

        Task<DirectResponse?> ForwardAsync() =>
            route.Rule.Compresses
                ? _compressor.Value.RunAsync(http, () => forwarder.SendAsync(http, route, _holder))
                : forwarder.SendAsync(http, route, _holder);
    }

    private DirectResponse? FindRedirect(HttpRequest request, IngressRoute rule)
    {
        if (NeedsHttps(request, rule) && _current.Config.HttpsPort is > 0 and var port)
            return CreateRedirect(
                StatusCodes.Status308PermanentRedirect,
                $"https://{RequestHolder.GetHostName(request)}{(port == StandardHttpsPort ? "" : $":{port}")}{RequestTarget.FromRequest(request.HttpContext)}"
            );
        return FindRedirectTarget(request, rule) is { } to
            ? CreateRedirect(
                rule.IsPermanent ? StatusCodes.Status308PermanentRedirect : StatusCodes.Status307TemporaryRedirect,
                to
            )
            : null;
    }

    private bool NeedsHttps(HttpRequest request, IngressRoute rule)
    {
        if (request.IsHttps || rule is { Tls: null } or { AllowsHttp: true })
            return false;
        if (!rule.IsTlsDefault)
            return true;

        // A proxy in front may end TLS, and would follow the redirect forever. A client that lies only hurts itself.
        if (request.Headers["X-Forwarded-Proto"].ToString().StartsWith("https", StringComparison.OrdinalIgnoreCase))
            return false;
        return rule.NeedsPassword() || _current.CertifiedHosts.Contains(RequestHolder.GetHostName(request));
    }

    private static string? FindRedirectTarget(HttpRequest request, IngressRoute rule)
    {
        if (rule.RedirectRegex is { } regex)
        {
            var url = $"{request.Scheme}://{request.Headers.Host}{RequestTarget.FromRequest(request.HttpContext)}";
            var replaced = RequestTarget.Replace(url, regex);
            if (replaced != url)
                return replaced;
        }

        if (rule.RedirectTo is not { } to)
            return null;
        var hasPath = to.IndexOf('/', to.IndexOf("://", StringComparison.Ordinal) + 3) >= 0;
        return hasPath ? to : to + RequestTarget.FromRequest(request.HttpContext);
    }

    private static DirectResponse CreateRedirect(int status, string location) =>
        new(status, "Redirecting to the address in the Location header.", "Location", location);

    private static async Task WriteAsync(HttpContext http, DirectResponse rejection)
    {
        http.Response.Clear();
        http.Response.StatusCode = rejection.Status;
        http.Response.ContentType = "text/plain; charset=utf-8";
        http.Response.Headers.CacheControl = "no-store";
        if (rejection.HeaderName is { } header)
            http.Response.Headers[header] = RouteHeaders.ToWireText(rejection.HeaderValue ?? "");
        var body = Encoding.UTF8.GetBytes(rejection.Text + (rejection.Status == StatusCodes.Status200OK ? "" : "\n"));
        http.Response.ContentLength = body.Length;
        if (!HttpMethods.IsHead(http.Request.Method))
            await http.Response.Body.WriteAsync(body, http.RequestAborted);
    }

    private sealed record ActiveConfiguration(IngressConfig Config)
    {
        public TrustedProxies? Proxies { get; } = Config.TrustedProxies.Count == 0 ? null : new(Config.TrustedProxies);

        /// <summary>The hosts with a certificate that is not of the cluster's own CA.</summary>
        public HashSet<string> CertifiedHosts { get; } =
            Config
                .Certificates.SelectMany(certificate =>
                    certificate.Hosts.Where(host =>
                        certificate.Name != GeneratedIngressCertificateNames.GetInternalName(host)
                    )
                )
                .ToHashSet(StringComparer.OrdinalIgnoreCase);
    }
}
