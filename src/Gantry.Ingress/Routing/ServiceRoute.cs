using Gantry.Model.Ingress;

namespace Gantry.Ingress.Routing;

/// <summary>A route with the tasks that answer it.</summary>
internal sealed record ServiceRoute(IngressRoute Rule, Upstream Upstream, RouteAccessCheck Gate)
{
    /// <summary>The part of the path that matched, without a slash at the end.</summary>
    public string Prefix { get; init; } = "";

    /// <summary>The tasks that <see cref="IngressRoute.ForwardAuth"/> asks; null if it names no service.</summary>
    public Upstream? AuthUpstream { get; init; }
}
