using Gantry.Backup.Storage;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Distribution;
using Gantry.Manager.Features.Events;
using Gantry.Manager.Features.Nodes;
using Gantry.Manager.Features.SingleSignOn;
using Gantry.Manager.Features.Stacks;
using Gantry.Manager.Features.Users;
using Gantry.Manager.Operations;
using Gantry.Manager.Transport;
using Gantry.Manager.Transport.OpenApi;
using Gantry.Model.Ids;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Hosting;

/// <summary>Adds the control API to an application.</summary>
internal static class ControlApiRoutes
{
    /// <summary>
    /// Registers the services of the control API, with all features. The host also registers an
    /// <see cref="EventIntegrityVerifier"/>, a <see cref="FolderBackupStorage"/> and a <see cref="ImageStore.BlobStore"/>.
    /// </summary>
    /// <param name="reservedPorts">Ports that this server listens on, and that stacks therefore cannot publish.</param>
    public static IServiceCollection AddControlApi(
        this IServiceCollection services,
        ControlApiDependencies api,
        IdGenerator ids,
        EncryptionKeyStore keys,
        DataKeyCipher cipher,
        IReadOnlyList<ServerListeningPort> reservedPorts
    )
    {
        RefuseBareLineFeeds();
        return services
            .AddSingleton(api)
            .AddSingleton(api.Store)
            .AddSingleton(api.Streams)
            .AddSingleton(api.Authority)
            .AddSingleton(api.Managers)
            .AddSingleton(api.Time)
            .AddSingleton(ids)
            .AddSingleton(keys)
            .AddSingleton(cipher)
            .AddSingleton(reservedPorts)
            .AddSingleton<WriteConcurrencyLimiter>()
            .AddSingleton<IdempotencyStore>()
            .AddOpenApiDocument()
            .AddFeatures();
    }

    /// <summary>
    /// A proxy in front may not take a bare line feed for the end of a header. Call this before Kestrel is created,
    /// which has no other way to refuse it.
    /// </summary>
    public static void RefuseBareLineFeeds() =>
        AppContext.SetSwitch("Microsoft.AspNetCore.Server.Kestrel.DisableHttp1LineFeedTerminators", true);

    /// <summary>
    /// Maps everything under <c>/v1</c>, with its middleware: problem responses, access log, authorization.
    /// </summary>
    /// <param name="authenticate">
    /// Identifies the caller by the unix socket, a token or a certificate; returns null if unknown.
    /// </param>
    /// <exception cref="InvalidOperationException">A route does not declare who may use it.</exception>
    public static void MapControlApi(this WebApplication app, Func<HttpContext, Caller?> authenticate)
    {
        var api = app.Services.GetRequiredService<ControlApiDependencies>();
        var credentials = app.Services.GetRequiredService<CredentialOperations>();
        var log = app.Services.GetRequiredService<ILoggerFactory>();
        var access = new AccessLog(api.Time, log.CreateLogger<AccessLog>());
        var problems = new ProblemResponseMiddleware(log.CreateLogger<ProblemResponseMiddleware>());
        var deniedRequests = app.Services.GetRequiredService<DeniedRequestRecorder>();
        var jwts = app.Services.GetRequiredService<JwtAuthenticator>();
        var refusals = new DeniedNodeRequestRecorder(
            api.Store,
            api.Time,
            log.CreateLogger<DeniedNodeRequestRecorder>()
        );
        var webhooks = new WebhookAuthenticator(credentials);
        var accessCheck = new RouteAccessCheck(authenticate, credentials, api.Store, api.Time, refusals.Record);
        var telemetry = new RequestTelemetry(api.Time);
        app.Use(next => http => telemetry.InvokeAsync(http, next));
        app.Use(next => http => access.InvokeAsync(http, next));
        app.Use(next => http => deniedRequests.InvokeAsync(http, next));
        app.Use(next => http => problems.InvokeAsync(http, next));
        app.Use(next => http => DistributionMiddleware.InvokeAsync(http, next));
        app.UseWebSockets();
        app.Use(next => http => webhooks.InvokeAsync(http, next));
        app.Use(next => http => jwts.InvokeAsync(http, next));
        app.Use(next => http => accessCheck.InvokeAsync(http, next));

        var table = new ApiRouteTable(
            app,
            api,
            new IdempotencyCache(api.Time),
            app.Services.GetRequiredService<IdempotencyStore>(),
            app.Services.GetRequiredService<WriteConcurrencyLimiter>(),
            app.Lifetime.ApplicationStopping
        );
        foreach (var routes in app.Services.GetServices<IApiRoutes>())
            routes.Map(table);
        var rateLimiter = new NodeRateLimiter(api.Time);
        var heartbeatEndpoint = new HeartbeatEndpoint(api.Link, authenticate, api.Authority, refusals, rateLimiter);
        new WorkerApiRoutes(
            api.Link,
            app.Services.GetRequiredService<JoinNodeOperation>(),
            api.Authority,
            api.Store,
            heartbeatEndpoint,
            refusals,
            rateLimiter
        ).Map(table);
        RouteMetadata.RequireOnAllRoutes(app);
    }
}
