using Gantry.Manager.Leadership;
using Gantry.Manager.Transport;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Apps.Ingress;

/// <summary>Registers the operations and routes of this folder.</summary>
internal static class IngressFeature
{
    public static IServiceCollection AddIngress(this IServiceCollection services) =>
        services
            .AddSingleton<PauseServiceIngressOperation>()
            .AddSingleton<RemoveCertificateOperation>()
            .AddSingleton<StoreCertificateOperation>()
            .AddSingleton<LeaderLoop, IngressCertificateRenewalLoop>()
            .AddSingleton<LeaderLoop, RenewalInfoLoop>()
            .AddSingleton<IApiRoutes, DnsProviderRoutes>()
            .AddSingleton<IApiRoutes, IngressApiRoutes>();
}
