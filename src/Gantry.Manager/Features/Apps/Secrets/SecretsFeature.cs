using Gantry.Manager.Transport;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Apps.Secrets;

/// <summary>Registers the operations and routes of this folder.</summary>
internal static class SecretsFeature
{
    public static IServiceCollection AddSecrets(this IServiceCollection services) =>
        services
            .AddSingleton<PruneSecretVersionsOperation>()
            .AddSingleton<RemoveSecretOperation>()
            .AddSingleton<RollBackSecretOperation>()
            .AddSingleton<RotateDataKeyOperation>()
            .AddSingleton<StoreSecretOperation>()
            .AddSingleton<UnlockSecretsOperation>()
            .AddSingleton<IApiRoutes, SecretRoutes>();
}
