using Gantry.Manager.Features.Apps.Secrets;
using Gantry.Manager.Transport;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>Registers the operations and routes of this folder.</summary>
internal static class StacksFeature
{
    public static IServiceCollection AddStacks(this IServiceCollection services) =>
        services
            .AddSingleton<DeployReader>()
            .AddSingleton<HeldPortCheck>()
            .AddSingleton<DeployResolver>()
            .AddSingleton<DeployCommitter>()
            .AddSingleton<DeployStackOperation>()
            .AddSingleton<RedeployStackOperation>()
            .AddSingleton<StackDeployer>()
            .AddSingleton<RemoveStackOperation>()
            .AddSingleton<RollBackStackOperation>()
            .AddSingleton<StackAdmissionChecks>()
            .AddSingleton<SopsDecryptor>()
            .AddSingleton<ComposeBundleSecretReader>()
            .AddSingleton<IStackDeployHook, CertificateRetryDeployHook>()
            .AddSingleton<ChangeVariablesOperation>()
            .AddSingleton<EditStackOperation>()
            .AddSingleton<IApiRoutes, StackKeyRoutes>()
            .AddSingleton<IApiRoutes, StackVariableRoutes>()
            .AddSingleton<IApiRoutes, StackRoutes>();
}
