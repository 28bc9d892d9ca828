using Gantry.Manager.Transport;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.UnitTests.Manager.Transport;

/// <summary>A route of the control API, for tests that ask all of them.</summary>
internal sealed record ApiRoute(HttpMethod Method, string Pattern, RouteMetadata Rule)
{
    /// <summary>A sample request body, or null if there is none.</summary>
    public string? Body =>
        DryRunTests.Bodies.GetValueOrDefault($"{Method} {Pattern}") is { Length: > 0 } body ? body : null;

    /// <summary>A path that refers to the objects created by <see cref="DryRunTests.PrepareRigAsync"/>.</summary>
    public string Path =>
        DryRunTests
            .FillPattern(Pattern)
            .Replace("{task}", "shop_web.1", StringComparison.Ordinal)
            .Replace("{network}", "shop_default", StringComparison.Ordinal);

    public static IReadOnlyList<ApiRoute> ListAll(ApiRig rig) =>
        [
            .. from endpoint in rig
                .App.Services.GetRequiredService<EndpointDataSource>()
                .Endpoints.OfType<RouteEndpoint>()
            let rule = endpoint.Metadata.GetRequiredMetadata<RouteMetadata>()
            from method in endpoint.Metadata.GetRequiredMetadata<IHttpMethodMetadata>().HttpMethods
            where method != HttpMethods.Connect && !rule.IsLink
            select new ApiRoute(new HttpMethod(method), endpoint.RoutePattern.RawText!, rule),
        ];

    public override string ToString() => $"{Method} {Pattern}";
}
