using Gantry.Manager.Leadership;
using Gantry.Manager.Transport;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Access.Audit;

/// <summary>Registers the routes and the loop of this folder.</summary>
internal static class AuditFeature
{
    public static IServiceCollection AddAudit(this IServiceCollection services) =>
        services
            .AddSingleton<AuditLog>()
            .AddSingleton<ActivityLog>()
            .AddSingleton<IApiRoutes, ActivityRoutes>()
            .AddSingleton<LeaderLoop, SyslogForwardingLoop>()
            .AddSingleton<IApiRoutes, AuditRoutes>()
            .AddSingleton<IApiRoutes, AuditForwardingRoutes>();
}
