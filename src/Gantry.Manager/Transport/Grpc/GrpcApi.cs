using Google.Protobuf.Reflection;
using Grpc.AspNetCore.Server.Model;
using Grpc.Health.V1;
using Grpc.Reflection;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Transport.Grpc;

/// <summary>Adds the gRPC API, with health and reflection, to an application.</summary>
internal static class GrpcApi
{
    public static bool IsCall(HttpRequest request) =>
        request.ContentType?.StartsWith("application/grpc", StringComparison.OrdinalIgnoreCase) == true;

    public static void AddGrpcApi(
        this IServiceCollection services,
        ControlServiceAdapter adapter,
        GrpcHealthService health
    )
    {
        var described = new[] { ControlServiceBinder.Service, Health.Descriptor };
        services
            .AddSingleton(adapter)
            .AddSingleton(health)
            .AddSingleton(new ReflectionServiceImpl(described))
            .AddSingleton(new ReflectionV1ServiceImpl(described))
            .AddSingleton<IServiceMethodProvider<ControlServiceAdapter>, ControlServiceBinder>()
            .AddGrpc(options => options.MaxReceiveMessageSize = RequestParser.MaxPublicBodyBytes)
            .AddServiceOptions<ControlServiceAdapter>(options =>
                options.MaxReceiveMessageSize = (int)RequestParser.MaxBodyBytes
            );
    }

    public static void MapGrpcApi(this WebApplication app)
    {
        var adapter = app.Services.GetRequiredService<ControlServiceAdapter>();
        app.Use(next =>
            async http =>
            {
                if (!await MayUploadAsync(http, adapter))
                    http.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize =
                        RequestParser.MaxPublicBodyBytes;
                await next(http);
            }
        );
        app.MapGrpcService<ControlServiceAdapter>();
        app.MapGrpcService<GrpcHealthService>();
        app.MapGrpcService<ReflectionServiceImpl>();
        app.MapGrpcService<ReflectionV1ServiceImpl>();
    }

    private static async ValueTask<bool> MayUploadAsync(HttpContext http, ControlServiceAdapter adapter) =>
        http.GetEndpoint()?.Metadata.GetMetadata<MethodDescriptor>() is { } method
        && RestRequest.TakesBody(GrpcRouteTable.Routes[method.Name].Method.Method)
        && await adapter.IsAuthenticatedAsync(http);
}
