using System.Diagnostics;
using Gantry.Store;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Transport;

/// <summary>Measures the requests of users, and traces those that change something.</summary>
internal sealed class RequestTelemetry(TimeProvider time)
{
    public async Task InvokeAsync(HttpContext http, RequestDelegate next)
    {
        var endpoint = http.GetEndpoint();
        var metadata = endpoint?.Metadata.GetMetadata<RouteMetadata>();
        if (metadata is { IsLink: true })
        {
            await next(http);
            return;
        }

        var (route, start) = (metadata is null ? "unknown" : endpoint!.DisplayName!, time.GetTimestamp());
        using var span = ManagerMetrics.Traces.HasListeners() ? StartSpan(http.Request, route) : null;
        await next(http);
        var status = http.Response.StatusCode;
        span?.SetTag("http.response.status_code", status)
            .SetStatus(status >= 500 ? ActivityStatusCode.Error : ActivityStatusCode.Unset);
        if (!IsStream(http.Response))
            ManagerMetrics.ApiDuration.Record(
                time.GetElapsedTime(start).TotalSeconds,
                new("code", status),
                new("route", route)
            );
    }

    private static bool IsStream(HttpResponse response) =>
        response.StatusCode == StatusCodes.Status101SwitchingProtocols
        || response.ContentType?.StartsWith("text/event-stream", StringComparison.Ordinal) == true;

    private static Activity? StartSpan(HttpRequest request, string route)
    {
        if (
            HttpMethods.IsGet(request.Method)
            || HttpMethods.IsHead(request.Method)
            || request.Query.ContainsKey("dryRun")
        )
            return null;

        // The current span is that of ASP.NET Core, which is not exported.
        Activity.Current = null;
        _ = ActivityContext.TryParse(request.Headers.TraceParent, traceState: null, isRemote: true, out var caller);
        return ManagerMetrics.Traces.StartActivity(route, ActivityKind.Server, caller);
    }
}
