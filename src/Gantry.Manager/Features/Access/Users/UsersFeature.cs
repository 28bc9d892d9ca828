using Gantry.Manager.Transport;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Access.Users;

/// <summary>Registers the operations and routes of this folder.</summary>
internal static class UsersFeature
{
    public static IServiceCollection AddUsers(this IServiceCollection services) =>
        services
            .AddSingleton<CredentialOperations>()
            .AddSingleton<DeniedRequestRecorder>()
            .AddSingleton<LoginEndpoint>()
            .AddSingleton<TotpOperations>()
            .AddSingleton<UserOperations>()
            .AddSingleton<IApiRoutes, CredentialRoutes>()
            .AddSingleton<IApiRoutes, UserRoutes>();
}
