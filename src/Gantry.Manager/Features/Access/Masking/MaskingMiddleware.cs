using Gantry.Manager.Changes;
using Gantry.Manager.Features.Delivery.RegistryApi;
using Gantry.Manager.Transport;
using Gantry.Store;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Gantry.Manager.Features.Access.Masking;

/// <summary>
/// Masks every response that a caller may only read. It works on the written JSON, so it also holds for watches, gRPC and
/// new routes. Whoever can run a command in a container can read its environment anyway.
/// </summary>
internal sealed class MaskingMiddleware(StateStore store, StackValueCache values)
{
    public Task InvokeAsync(HttpContext http, RequestDelegate next) =>
        http.Features.Get<Caller>() is { Access: < AccessLevel.Write } caller
        && http.GetEndpoint()?.Metadata.GetMetadata<RouteMetadata>() is { Access: AccessLevel.Read }
        && !IsForRegistry(http.Request)
            ? MaskAsync(http, next, caller)
            : next(http);

    // A manifest is known by the digest of its bytes, and has nothing from a compose file.
    private static bool IsForRegistry(HttpRequest request) => request.Path.StartsWithSegments(DistributionRoutes.Root);

    private async Task MaskAsync(HttpContext http, RequestDelegate next, Caller caller)
    {
        var original = http.Features.GetRequiredFeature<IHttpResponseBodyFeature>();
        var masker = new JsonMasker(store, values, caller);
        http.Features.Set(new ResponseMask(masker.FindMessageMask));
        http.Features.Set(masker);
        await using var body = new MaskingStream(http.Response, original.Stream, masker);
        var masked = new StreamResponseBodyFeature(body, original);
        http.Features.Set<IHttpResponseBodyFeature>(masked);
        try
        {
            await next(http);
            await masked.Writer.CompleteAsync();
            await body.FinishAsync(http.RequestAborted);
        }
        finally
        {
            http.Features.Set(original);
        }
    }
}
