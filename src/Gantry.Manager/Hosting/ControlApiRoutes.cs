using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Access.Masking;
using Gantry.Manager.Features.Access.SingleSignOn;
using Gantry.Manager.Features.Access.Users;
using Gantry.Manager.Features.Cluster.Nodes;
using Gantry.Manager.Features.Delivery.RegistryApi;
using Gantry.Manager.Transport;
using Gantry.Manager.Transport.OpenApi;
using Gantry.Store;
using Gantry.Wire;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Hosting;

/// <summary>Adds the control API to an application.</summary>
internal static class ControlApiRoutes
{
    /// <summary>
    /// A proxy in front may not take a bare line feed for the end of a header. Call this before Kestrel is created,
    /// which has no other way to refuse it.
    /// </summary>
    public static void RefuseBareLineFeeds() =>
        AppContext.SetSwitch("Microsoft.AspNetCore.Server.Kestrel.DisableHttp1LineFeedTerminators", true);

    /// <summary>
    /// Maps everything under <c>/v1</c>, with its middleware: problem responses, access log, authorization, masking.
    /// </summary>
    /// <param name="authenticate">
    /// Identifies the caller by the unix socket, a token or a certificate; returns null if unknown.
    /// </param>
    /// <exception cref="InvalidOperationException">A route does not declare who may use it.</exception>
    public static void MapControlApi(this WebApplication app, Func<HttpContext, Caller?> authenticate)
    {
        var store = app.Services.GetRequiredService<StateStore>();
        var authority = app.Services.GetRequiredService<ClusterCertificateAuthority>();
        var link = app.Services.GetRequiredService<IManagerClient>();
        var time = app.Services.GetRequiredService<TimeProvider>();
        var credentials = app.Services.GetRequiredService<CredentialOperations>();
        var log = app.Services.GetRequiredService<ILoggerFactory>();
        var access = new AccessLog(time, log.CreateLogger<AccessLog>());
        var problems = new ProblemResponseMiddleware(log.CreateLogger<ProblemResponseMiddleware>());
        var deniedRequests = app.Services.GetRequiredService<DeniedRequestRecorder>();
        var jwts = app.Services.GetRequiredService<JwtAuthenticator>();
        var refusals = new DeniedNodeRequestRecorder(store, time, log.CreateLogger<DeniedNodeRequestRecorder>());
        var webhooks = new WebhookAuthenticator(credentials, time, app.Lifetime.ApplicationStopping);
        var accessCheck = new RouteAccessCheck(authenticate, credentials, store, time, refusals.Record);
        var masking = app.Services.GetRequiredService<MaskingMiddleware>();
        var explorer = new ApiExplorer(app.Services);
        var telemetry = new RequestTelemetry(time);
        app.Use(next => http => telemetry.InvokeAsync(http, next));
        app.Use(next => http => access.InvokeAsync(http, next));
        app.Use(next => http => deniedRequests.InvokeAsync(http, next));
        app.Use(next => http => problems.InvokeAsync(http, next));
        app.Use(next => http => explorer.InvokeAsync(http, next));
        app.Use(next => http => DistributionMiddleware.InvokeAsync(http, next));
        app.UseWebSockets();
        app.Use(next => http => webhooks.InvokeAsync(http, next));
        app.Use(next => http => jwts.InvokeAsync(http, next));
        app.Use(next => http => accessCheck.InvokeAsync(http, next));
        app.Use(next => http => masking.InvokeAsync(http, next));

        var table = new ApiRouteTable(
            app,
            store,
            time,
            new IdempotencyCache(time),
            app.Services.GetRequiredService<IdempotencyStore>(),
            app.Services.GetRequiredService<WriteConcurrencyLimiter>(),
            app.Lifetime.ApplicationStopping
        );
        foreach (var routes in app.Services.GetServices<IApiRoutes>())
            routes.Map(table);
        var rateLimiter = new NodeRateLimiter(time);
        var heartbeatEndpoint = new HeartbeatEndpoint(link, authenticate, authority, refusals, rateLimiter);
        new WorkerApiRoutes(
            link,
            app.Services.GetRequiredService<JoinNodeOperation>(),
            authority,
            store,
            heartbeatEndpoint,
            refusals,
            rateLimiter
        ).Map(table);
        RouteMetadata.RequireOnAllRoutes(app);
    }
}
