using System.Net;
using Gantry.Ingress.Routing;
using Gantry.Model.Ingress;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Yarp.ReverseProxy.Forwarder;

namespace Gantry.Ingress.Forwarding;

/// <summary>
/// Passes a request on to a task of its route. If that fails, it tries another one where this cannot do harm.
/// </summary>
internal sealed class RequestForwarder(IHttpForwarder forwarder, TimeProvider time)
{
    /// <summary>Larger request bodies are not buffered, so those requests are not retried.</summary>
    private const int MaxBufferedBodyBytes = 64 << 10;

    /// <summary>
    /// WebSockets and event streams may be idle for a long time. TCP keep-alive closes dead connections.
    /// </summary>
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromHours(24);

    private static readonly ForwarderRequestConfig Settings = new() { ActivityTimeout = IdleTimeout };

    private static readonly HashSet<string> RetryableMethods = new(
        ["GET", "HEAD", "OPTIONS", "PUT", "DELETE"],
        StringComparer.Ordinal
    );

    /// <returns>Null if a task has answered, or the client is gone.</returns>
    public async Task<DirectResponse?> SendAsync(HttpContext http, ServiceRoute route)
    {
        var upstream = route.Upstream;
        if (upstream.IsEmpty)
            return new DirectResponse(
                StatusCodes.Status503ServiceUnavailable,
                $"Service {upstream.Service} has no ready task."
            );

        var isRepeatable = TryMakeRepeatable(http.Request);
        var before = route.Rule.IsSticky ? http.Request.Cookies[RequestTransform.GetCookieName(upstream)] : null;
        var tried = new List<Destination>();
        while (upstream.Choose(ClientAddress.FromContext(http), before, tried) is { } destination)
        {
            tried.Add(destination);
            if (!destination.TryBegin())
                continue;
            var failure = await TrySendAsync(http, route, destination);
            Count(http, destination, failure);
            if (failure == Failure.None || http.Response.HasStarted || http.RequestAborted.IsCancellationRequested)
                return null;
            if (ToErrorResponse(failure, http.Response.StatusCode, route) is { } rejection)
                return rejection;
            if (!isRepeatable && failure != Failure.Unsent)
                break;

            // The forwarder sets an error status on the response, and does not retry until it is cleared.
            http.Response.Clear();
        }

        return new DirectResponse(StatusCodes.Status502BadGateway, $"Service {upstream.Service} did not answer.");
    }

    private async Task<Failure> TrySendAsync(HttpContext http, ServiceRoute route, Destination destination)
    {
        (http.Request.Body as ReplayableBody)?.Rewind();
        var limit = route.Rule.ResponseTimeout;
        using var timeoutCts = limit > TimeSpan.Zero ? new CancellationTokenSource(limit, time) : null;
        using var linkedCts = timeoutCts is null
            ? null
            : CancellationTokenSource.CreateLinkedTokenSource(destination.Ended, timeoutCts.Token);
        try
        {
            // The forwarder itself stops when the client is gone.
            var transform = new RequestTransform(route, destination, timeoutCts);
            var error = await forwarder.SendAsync(
                http,
                destination.Prefix,
                destination.Client,
                GetRequestConfig(http.Request, route.Rule),
                transform,
                linkedCts?.Token ?? destination.Ended
            );
            if (error == ForwarderError.None)
            {
                destination.MarkWorking();
                return Failure.None;
            }

            AccessLog.RecordFailure(http, $"{destination.Prefix}: {error}", http.GetForwarderErrorFeature()?.Exception);
            if (timeoutCts is { IsCancellationRequested: true })
                return Failure.Late;
            if (error is ForwarderError.RequestBodyClient)
                return Failure.Incomplete;
            if (
                http.GetForwarderErrorFeature()?.Exception
                is not HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError } unsent
            )
                return Failure.Other;
            destination.MarkFailing(unsent);
            return Failure.Unsent;
        }
        finally
        {
            destination.End();
        }
    }

    // A task that does not listen yet, and a client that has left, say nothing about the task's version.
    private static void Count(HttpContext http, Destination destination, Failure failure)
    {
        if (
            failure == Failure.None
            || (failure is Failure.Late or Failure.Other && !http.RequestAborted.IsCancellationRequested)
        )
            destination.Counters.Count(
                ClientAddress.FromContext(http),
                isFailure: http.Response.StatusCode >= 500 || failure == Failure.Late
            );
    }

    /// <param name="status">The status set by the forwarder: the body may be too large, too slow or malformed.</param>
    /// <returns>Null if a retry on another task may succeed.</returns>
    private static DirectResponse? ToErrorResponse(Failure failure, int status, ServiceRoute route) =>
        failure switch
        {
            Failure.Late => new DirectResponse(
                StatusCodes.Status504GatewayTimeout,
                $"Service {route.Upstream.Service} did not answer in time."
            ),
            Failure.Incomplete => new DirectResponse(
                status,
                status == StatusCodes.Status413PayloadTooLarge
                    ? RouteAccessCheck.FormatBodyLimitMessage(route.Rule)
                    : "The request body is incomplete."
            ),
            Failure.None or Failure.Unsent or Failure.Other or _ => null,
        };

    private static ForwarderRequestConfig GetRequestConfig(HttpRequest request, IngressRoute rule)
    {
        var isH2c = rule.IsH2c || IsGrpc(request);
        return !isH2c && rule.IdleTimeout == TimeSpan.Zero
            ? Settings
            : Settings with
            {
                ActivityTimeout = rule.IdleTimeout > TimeSpan.Zero ? rule.IdleTimeout : IdleTimeout,
                Version = isH2c ? HttpVersion.Version20 : null,
                VersionPolicy = isH2c ? HttpVersionPolicy.RequestVersionExact : null,
            };
    }

    // Not gRPC-Web, which browsers send to servers of any HTTP version.
    private static bool IsGrpc(HttpRequest request) =>
        request.ContentType is { } type
        && !HttpProtocol.IsHttp11(request.Protocol)
        && type.Split(['+', ';'], StringSplitOptions.TrimEntries)[0]
            .Equals("application/grpc", StringComparison.OrdinalIgnoreCase);

    /// <summary>A request is retried only if it is idempotent and its body is small enough to buffer.</summary>
    /// <returns>False if the request must not be repeated.</returns>
    private static bool TryMakeRepeatable(HttpRequest request)
    {
        if (!RetryableMethods.Contains(request.Method))
            return false;
        if (request.ContentLength is not (> 0 and <= MaxBufferedBodyBytes and var length))
            return request.HttpContext.Features.Get<IHttpRequestBodyDetectionFeature>() is { CanHaveBody: false };
        request.Body = new ReplayableBody(request.Body, (int)length);
        return true;
    }

    private enum Failure
    {
        None,

        /// <summary>No connection could be opened: the task has not seen any of the request.</summary>
        Unsent,

        /// <summary>The task did not begin its answer in time.</summary>
        Late,

        /// <summary>The client did not send all of the request, or sent too much.</summary>
        Incomplete,
        Other,
    }
}
