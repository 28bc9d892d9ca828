using Gantry.Manager.Transport;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Delivery.RegistryLogins;

/// <summary>Registers the operations and routes of this folder.</summary>
internal static class RegistryLoginsFeature
{
    public static IServiceCollection AddRegistries(this IServiceCollection services) =>
        services.AddSingleton<EncryptedRegistryLoginWriter>().AddSingleton<IApiRoutes, RegistryLoginRoutes>();
}
