using Gantry.Http;
using Gantry.Ingress.Routing;
using Gantry.Model.Ingress;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Gantry.Ingress.Forwarding;

/// <summary>
/// Chooses the task for each attempt of one request, and decides whether there is another attempt. A request that no
/// task has received goes on to the next one. A request that a task may have received is repeated only if its method is
/// safe, and only once.
/// </summary>
internal sealed class RequestAttempts
{
    /// <summary>Several idle connections to a task may close at the same time.</summary>
    private const int MaxClosedConnections = 8;

    private Upstream _upstream;
    private readonly HttpContext _http;
    private readonly string? _preferred;
    private readonly TimeSpan _connectTimeout;
    private readonly TimeProvider _time;
    private readonly long _startedAt;
    private readonly ReplayableBody? _body;
    private readonly List<Destination> _tried = [];

    /// <summary>Tried tasks that may still answer, for when no other is left.</summary>
    private Queue<Destination>? _fallbacks;
    private int _closedConnections;
    private bool _mayRepeat;

    private RequestAttempts(
        HttpContext http,
        Upstream upstream,
        IngressRoute rule,
        ReplayableBody? body,
        TimeProvider time
    )
    {
        _http = http;
        _upstream = upstream;
        _preferred = rule.IsSticky ? http.Request.Cookies[RequestTransform.GetCookieName(upstream)] : null;
        _connectTimeout = rule.GetConnectTimeout();
        _time = time;
        _startedAt = time.GetTimestamp();
        _body = body;
    }

    /// <summary>Starts the attempts to pass a request on. It replaces the request's body by one that can be sent again.</summary>
    public static RequestAttempts ForRequest(HttpContext http, ServiceRoute route, TimeProvider time)
    {
        var hasBody = http.Features.GetRequiredFeature<IHttpRequestBodyDetectionFeature>().CanHaveBody;
        var body = hasBody ? new ReplayableBody(http.Request.Body) : null;
        http.Request.Body = body ?? http.Request.Body;
        return new RequestAttempts(http, route.Upstream, route.Rule, body, time)
        {
            _mayRepeat = !route.Rule.NeverRepeats && (http.Request.Method is "GET" or "HEAD" or "OPTIONS"),
        };
    }

    /// <summary>Starts the attempts to ask the route's authentication service about a request, which is a GET.</summary>
    public static RequestAttempts ForAuthentication(HttpContext http, ServiceRoute route, TimeProvider time) =>
        new(http, route.AuthUpstream!, route.Rule, body: null, time) { _mayRepeat = true };

    /// <summary>Returns the task for the next attempt. The caller must call its <see cref="Destination.End"/>.</summary>
    /// <returns>Null if no task is left.</returns>
    public Destination? BeginNext()
    {
        while (_upstream.Choose(ClientAddress.FromContext(_http), _preferred, _tried) is { } destination)
        {
            _tried.Add(destination);
            if (destination.TryBegin())
                return destination;
        }

        while (_fallbacks is not null && _fallbacks.TryDequeue(out var fallback))
        {
            if (fallback.TryBegin())
                return fallback;
        }

        return null;
    }

    /// <summary>Records a failed attempt, and prepares the next one.</summary>
    /// <returns>False if the request must not be sent again.</returns>
    public bool TryContinue(Destination destination, AttemptOutcome outcome)
    {
        if (outcome is AttemptOutcome.IdleConnectionClosed)
        {
            if (++_closedConnections <= MaxClosedConnections)
                _tried.Remove(destination);
        }
        else if (outcome is AttemptOutcome.ConnectTimedOut)
        {
            // A task whose listen queue is full accepts again when it has caught up.
            if (!destination.IsRetired && _time.GetElapsedTime(_startedAt) < _connectTimeout)
                AddFallback(destination);
        }
        else if (outcome is AttemptOutcome.Unanswered && _mayRepeat)
        {
            _mayRepeat = false;
            AddFallback(destination);
        }
        else if (outcome is not AttemptOutcome.Refused)
            return false;

        return _body?.TryRewind() ?? true;
    }

    /// <summary>Lets the next attempts choose from all these tasks. A request that was repeated is not repeated again.</summary>
    public void StartOver(Upstream upstream)
    {
        (_upstream, _fallbacks) = (upstream, null);
        _tried.Clear();
    }

    private void AddFallback(Destination destination) => (_fallbacks ??= []).Enqueue(destination);
}
