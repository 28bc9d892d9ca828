using System.Text;
using System.Text.Json;
using Gantry.Http;
using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Observe.Telemetry;

/// <summary>Serves the telemetry port. Anybody who can reach it may read it, so it exposes nothing secret.</summary>
internal static class TelemetryRoutes
{
    /// <summary>What a scrape is taken to hold until its client has read it. Their real size is known too late.</summary>
    private const int MetricsBytes = 512 << 10;

    public static void MapTelemetry(
        this WebApplication app,
        ServerRuntimeStatus runtimeStatus,
        TelemetryExporter exporter
    )
    {
        var problems = new ProblemResponseMiddleware(
            app.Services.GetRequiredService<ILoggerFactory>().CreateLogger<ProblemResponseMiddleware>()
        );
        app.Use(next => http => problems.InvokeAsync(http, next));

        Get(app, "/health", "Liveness: whether the process responds.", http =>
            WriteTextAsync(http, "application/json", """{"status":"healthy"}""")
        );
        Get(app, "/ready", "Readiness: whether the store, the worker and the engine work.", http =>
            ServeReadinessAsync(http, runtimeStatus)
        );
        Get(app, "/metrics", "Metrics in Prometheus text format.", ChargeAsMetrics(exporter.ServeMetricsAsync));
        Get(
            app,
            "/metrics/etcd",
            "The metrics of this manager's etcd member.",
            ChargeAsMetrics(async http =>
                await WriteTextAsync(
                    http,
                    "text/plain; version=0.0.4; charset=utf-8",
                    await runtimeStatus.ReadEtcdMetrics(http.RequestAborted)
                )
            )
        );
        RouteMetadata.RequireOnAllRoutes(app);
    }

    private static RequestDelegate ChargeAsMetrics(RequestDelegate serve) =>
        http =>
        {
            ConnectionBudget.Charge(http, MetricsBytes);
            return serve(http);
        };

    private static void Get(WebApplication app, string pattern, string summary, RequestDelegate handler) =>
        app.MapMethods(pattern, [HttpMethods.Get, HttpMethods.Head], handler)
            .WithMetadata(new RouteMetadata(AccessLevel.Public, summary));

    private static async Task ServeReadinessAsync(HttpContext http, ServerRuntimeStatus runtimeStatus)
    {
        var checks = await runtimeStatus.Checks(http.RequestAborted);
        var item = new ReadinessResponse(checks.All(c => c.Problem is null), checks);
        http.Response.StatusCode = item.Ready ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable;
        await WriteBytesAsync(
            http,
            "application/json",
            JsonSerializer.SerializeToUtf8Bytes(item, ApiJsonContext.Default.ReadinessResponse)
        );
    }

    private static Task WriteTextAsync(HttpContext http, string type, string text) =>
        WriteBytesAsync(http, type, Encoding.UTF8.GetBytes(text));

    private static Task WriteBytesAsync(HttpContext http, string type, byte[] body)
    {
        http.Response.ContentType = type;
        http.Response.ContentLength = body.Length;
        return HttpMethods.IsHead(http.Request.Method)
            ? Task.CompletedTask
            : http.Response.Body.WriteAsync(body, http.RequestAborted).AsTask();
    }
}
