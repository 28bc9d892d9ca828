using Gantry.Model.Ingress;

namespace Gantry.Compose.Mapping.Traefik;

/// <summary>A router from the labels of a service.</summary>
/// <param name="Route">The router's options, without hosts, paths and TLS.</param>
internal sealed record TraefikRouter(string Name, string Service, IReadOnlyList<TraefikRule> Rules, IngressRoute Route)
{
    /// <summary>Of two routers that match a request, Traefik takes the one with the higher number.</summary>
    public long Priority { get; init; }

    public bool ServesHttp { get; init; }

    public bool ServesHttps { get; init; }

    public bool RedirectsToHttps { get; init; }

    /// <summary>Why Gantry cannot serve the router, worded to follow "because". Null if it can.</summary>
    public string? Problem { get; init; }

    /// <summary>
    /// Whether the router has a middleware that Gantry cannot apply, which may be there to keep clients out.
    /// </summary>
    public bool HasUnknownMiddleware { get; init; }

    public bool IsPublic => ServesHttp || ServesHttps;

    /// <summary>Whether the router's requests must not fall through to an unrestricted router.</summary>
    public bool IsGuard => HasUnknownMiddleware || Route.RestrictsAccess();
}
