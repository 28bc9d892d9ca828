using System.Net;
using Gantry.Http;
using Gantry.Ingress.Routing;
using Gantry.Model.Ingress;
using Microsoft.AspNetCore.Http;
using Yarp.ReverseProxy.Forwarder;

namespace Gantry.Ingress.Forwarding;

/// <summary>Passes a request on to a task of its route, as often as <see cref="RequestAttempts"/> allows.</summary>
internal sealed class RequestForwarder(IHttpForwarder forwarder, TimeProvider time)
{
    /// <summary>
    /// WebSockets and event streams may be idle for a long time. TCP keep-alive closes dead connections.
    /// </summary>
    private static readonly ForwarderRequestConfig Http1 = new()
    {
        ActivityTimeout = TimeSpan.FromHours(24),
        Version = HttpVersion.Version11,
    };

    private static readonly ForwarderRequestConfig Http2 = Http1 with
    {
        Version = HttpVersion.Version20,
        VersionPolicy = HttpVersionPolicy.RequestVersionExact,
    };

    /// <param name="holder">Lets the request wait while no task accepts it.</param>
    /// <returns>Null if a task has answered, or the client is gone.</returns>
    public async Task<DirectResponse?> SendAsync(HttpContext http, ServiceRoute route, RequestHolder holder)
    {
        var (attempts, startedAt) = (RequestAttempts.ForRequest(http, route, time), time.GetTimestamp());
        while (true)
        {
            var (refusal, mayWait) = await TryTasksAsync(http, route, attempts);
            if (!mayWait || await holder.WaitForTaskAsync(http, route, startedAt) is not { } next)
                return refusal;
            route = next;
            attempts.StartOver(route.Upstream);
        }
    }

    /// <returns>The response if no task has answered, and whether the request can still be sent.</returns>
    private async ValueTask<(DirectResponse? Refusal, bool MayWait)> TryTasksAsync(
        HttpContext http,
        ServiceRoute route,
        RequestAttempts attempts
    )
    {
        if (route.Upstream.IsEmpty)
            return (
                new(StatusCodes.Status503ServiceUnavailable, $"Service {route.Upstream.Service} has no ready task."),
                true
            );

        ConnectionBudget.Exempt(http);
        var outcome = AttemptOutcome.Refused;
        while (attempts.BeginNext() is { } destination)
        {
            outcome = await TrySendAsync(http, route, destination);
            Count(http, destination, outcome);
            if (
                outcome == AttemptOutcome.Answered
                || http.Response.HasStarted
                || http.RequestAborted.IsCancellationRequested
            )
                return (null, false);
            if (!attempts.TryContinue(destination, outcome))
                return (CreateErrorResponse(outcome, http.Response.StatusCode, route), false);

            // The forwarder sets an error status on the response, and does not retry until it is cleared.
            http.Response.Clear();
        }

        return (CreateErrorResponse(outcome, http.Response.StatusCode, route), true);
    }

    private async Task<AttemptOutcome> TrySendAsync(HttpContext http, ServiceRoute route, Destination destination)
    {
        var limit = route.Rule.ResponseTimeout;
        using var timeoutCts = limit > TimeSpan.Zero ? new CancellationTokenSource(limit, time) : null;
        try
        {
            // The forwarder itself stops when the client is gone.
            var error = await forwarder.SendAsync(
                http,
                destination.Origin,
                destination.Client,
                GetRequestConfig(http.Request, route.Rule, destination),
                new RequestTransform(route, destination, timeoutCts),
                timeoutCts?.Token ?? CancellationToken.None
            );
            if (error == ForwarderError.None)
            {
                destination.MarkWorking();
                return AttemptOutcome.Answered;
            }

            var cause = http.GetForwarderErrorFeature()?.Exception;
            AccessLog.RecordFailure(http, $"{destination.Origin}: {error}", cause);
            if (timeoutCts is { IsCancellationRequested: true } || error is ForwarderError.RequestTimedOut)
                return AttemptOutcome.ResponseTimedOut;
            if (error is ForwarderError.RequestBodyClient or ForwarderError.RequestCreation)
                return AttemptOutcome.InvalidRequest;
            return error is ForwarderError.ResponseHeaders
                ? AttemptOutcome.InvalidResponse
                : destination.RecordFailure(cause);
        }
        finally
        {
            destination.End();
        }
    }

    // A task that does not listen yet, and a client that has left, say nothing about the task's version.
    private static void Count(HttpContext http, Destination destination, AttemptOutcome outcome)
    {
        var hasFailed =
            outcome is AttemptOutcome.Unanswered or AttemptOutcome.InvalidResponse or AttemptOutcome.ResponseTimedOut;
        if (outcome == AttemptOutcome.Answered || (hasFailed && !http.RequestAborted.IsCancellationRequested))
            destination.Counters.Count(
                ClientAddress.FromContext(http),
                isFailure: http.Response.StatusCode >= 500 || outcome == AttemptOutcome.ResponseTimedOut
            );
    }

    /// <param name="status">The status set by the forwarder: the body may be too large, too slow or malformed.</param>
    private static DirectResponse CreateErrorResponse(AttemptOutcome outcome, int status, ServiceRoute route)
    {
        var service = route.Upstream.Service;
        if (outcome == AttemptOutcome.ResponseTimedOut)
            return new(StatusCodes.Status504GatewayTimeout, $"Service {service} did not answer in time.");
        if (outcome == AttemptOutcome.InvalidResponse)
            return new(StatusCodes.Status502BadGateway, $"Service {service} sent an invalid response.");
        if (outcome != AttemptOutcome.InvalidRequest)
            return new(StatusCodes.Status502BadGateway, $"Service {service} did not answer.");
        if (status == StatusCodes.Status413PayloadTooLarge)
            return new(status, RouteAccessCheck.FormatBodyLimitMessage(route.Rule));
        return new(status < 500 ? status : StatusCodes.Status400BadRequest, "The request is incomplete or invalid.");
    }

    private static ForwarderRequestConfig GetRequestConfig(
        HttpRequest request,
        IngressRoute rule,
        Destination destination
    )
    {
        var config = destination.Settings.IsH2c || IsGrpc(request) ? Http2 : Http1;
        return rule.IdleTimeout > TimeSpan.Zero ? config with { ActivityTimeout = rule.IdleTimeout } : config;
    }

    // Not gRPC-Web, which browsers send to servers of any HTTP version.
    private static bool IsGrpc(HttpRequest request) =>
        request.ContentType is { } type
        && !HttpProtocol.IsHttp11(request.Protocol)
        && type.Split(['+', ';'], StringSplitOptions.TrimEntries)[0]
            .Equals("application/grpc", StringComparison.OrdinalIgnoreCase);
}
