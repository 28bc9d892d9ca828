using System.Net;
using Gantry.Ingress.Routing;
using Gantry.Model.Networks;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;
using Yarp.ReverseProxy.Forwarder;

namespace Gantry.Ingress.Forwarding;

/// <summary>
/// Passes a request to a task, and its response to the client, with no other changes than the route asks for.
/// </summary>
/// <param name="timeoutCts">Cancelled if the task does not start its response in time. Null means no timeout.</param>
internal sealed class RequestTransform(ServiceRoute route, Destination destination, CancellationTokenSource? timeoutCts)
    : HttpTransformer
{
    /// <summary>
    /// Returns the name of the sticky-session cookie. Each service has its own, since several may share a host.
    /// </summary>
    public static string GetCookieName(Upstream upstream) => $"gantry_{upstream.Service}";

    public override async ValueTask TransformRequestAsync(
        HttpContext httpContext,
        HttpRequestMessage proxyRequest,
        string destinationPrefix,
        CancellationToken cancellationToken
    )
    {
        await base.TransformRequestAsync(httpContext, proxyRequest, destinationPrefix, cancellationToken);
        var target = RequestTarget.FromRequest(httpContext).Rewrite(route);
        proxyRequest.RequestUri = VerbatimUri.Create(destinationPrefix, target.ToString());

        // YARP drops Upgrade-Insecure-Requests (findings/yarp-drops-upgrade-insecure-requests.sh).
        var headers = httpContext.Request.Headers;
        if (headers.UpgradeInsecureRequests.Count > 0)
            SetHeader(proxyRequest, HeaderNames.UpgradeInsecureRequests, headers.UpgradeInsecureRequests);
        if (IsUpgrade(httpContext) && !destination.Settings.IsH2c)
            CopyUpgradeHeaders(httpContext.Request, proxyRequest);

        foreach (var (name, value) in route.Rule.RequestHeaders)
        {
            if (route.Rule.ForwardAuth?.CopyHeaders.Contains(name, StringComparer.OrdinalIgnoreCase) is not true)
                SetHeader(proxyRequest, name, RouteHeaders.ToWireText(value));
        }
    }

    public override async ValueTask<bool> TransformResponseAsync(
        HttpContext httpContext,
        HttpResponseMessage? proxyResponse,
        CancellationToken cancellationToken
    )
    {
        timeoutCts?.CancelAfter(Timeout.InfiniteTimeSpan);
        if (proxyResponse is null)
            return false;

        RepairLength(proxyResponse);
        await base.TransformResponseAsync(httpContext, proxyResponse, cancellationToken);
        destination.Counters.MarkAnswered();
        RouteHeaders.ApplyToResponse(httpContext, route.Rule);
        if (
            route.Rule.IsSticky
            && GetCookieName(route.Upstream) is var cookie
            && httpContext.Request.Cookies[cookie] != destination.Id
        )
        {
            var options = new CookieOptions
            {
                HttpOnly = true,
                SameSite = Microsoft.AspNetCore.Http.SameSiteMode.Lax,
                Secure = httpContext.Request.IsHttps,
            };
            httpContext.Response.Cookies.Append(cookie, destination.Id, options);
        }

        // YARP would hold the headers back until the first byte of the body, which an event stream may send much later.
        // The flush must not throw: YARP would then try to clear a response that has started.
        if (IsStream(httpContext, proxyResponse))
            await httpContext.Response.Body.FlushAsync(CancellationToken.None);
        return AllowsBody(proxyResponse);
    }

    /// <summary>Corrects the lengths that Kestrel would refuse to send. Two different ones stay an error.</summary>
    private static void RepairLength(HttpResponseMessage response)
    {
        var headers = response.Content.Headers;
        if (!headers.NonValidated.TryGetValues(HeaderNames.ContentLength, out var lengths))
            return;
        var isChunked = response.Headers.NonValidated.Contains(HeaderNames.TransferEncoding);
        if (isChunked || !AllowsBody(response) || lengths.ToString().Length == 0)
            headers.Remove(HeaderNames.ContentLength);
        else if (lengths.Count > 1 && lengths.Distinct().ToList() is [var length])
        {
            headers.Remove(HeaderNames.ContentLength);
            headers.TryAddWithoutValidation(HeaderNames.ContentLength, length);
        }
    }

    private static bool AllowsBody(HttpResponseMessage response) =>
        response.StatusCode is not (HttpStatusCode.NoContent or HttpStatusCode.ResetContent);

    // YARP adds the headers afterwards, but only for WebSocket and SPDY, and makes these requests GET.
    private static void CopyUpgradeHeaders(HttpRequest request, HttpRequestMessage proxyRequest)
    {
        proxyRequest.Method = HttpMethod.Parse(request.Method);
        var protocol = request.Headers.Upgrade.ToString();
        if (
            protocol.Equals("websocket", StringComparison.OrdinalIgnoreCase)
            || protocol.StartsWith("SPDY/", StringComparison.OrdinalIgnoreCase)
        )
            return;
        SetHeader(proxyRequest, HeaderNames.Connection, HeaderNames.Upgrade);
        SetHeader(proxyRequest, HeaderNames.Upgrade, protocol);
    }

    // Requests over h2c would no longer pass the checks of their routes.
    private static bool IsUpgrade(HttpContext http) =>
        http.Request.Headers.Upgrade is { Count: > 0 } protocols
        && http.Features.Get<IHttpUpgradeFeature>() is { IsUpgradableRequest: true }
        && !protocols.ToString().Contains("h2", StringComparison.OrdinalIgnoreCase);

    // A gRPC status among the headers must arrive together with the end of the stream.
    private static bool IsStream(HttpContext http, HttpResponseMessage response) =>
        http.Response.ContentLength is null
        && response.StatusCode == HttpStatusCode.OK
        && !HttpMethods.IsConnect(http.Request.Method)
        && response.RequestMessage?.Method != HttpMethod.Connect
        && http.Response.Headers.GrpcStatus.Count == 0;

    /// <param name="values">Empty removes the header.</param>
    private static void SetHeader(HttpRequestMessage request, string name, StringValues values)
    {
        if (request.Headers.NonValidated.Contains(name))
            request.Headers.Remove(name);
        else if (request.Content?.Headers.NonValidated.Contains(name) is true)
            request.Content.Headers.Remove(name);
        if (!StringValues.IsNullOrEmpty(values) && !request.Headers.TryAddWithoutValidation(name, values.ToString()))
            request.Content?.Headers.TryAddWithoutValidation(name, values.ToString());
    }
}
