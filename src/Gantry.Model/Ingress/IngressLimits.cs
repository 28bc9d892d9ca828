namespace Gantry.Model.Ingress;

/// <summary>The limits that the ingress applies before a request is matched to a route.</summary>
/// <param name="MaxHeaderBytes">The size limit for the request line, and for all headers together.</param>
/// <param name="HeaderTimeout">How long a client may take to send the request headers.</param>
/// <param name="KeepAliveTimeout">How long a connection may be idle between two requests.</param>
public sealed record IngressLimits(int MaxHeaderBytes, TimeSpan HeaderTimeout, TimeSpan KeepAliveTimeout)
{
    /// <summary>
    /// The size is that of Caddy and Traefik, the times are Traefik's read timeout and Caddy's idle timeout.
    /// </summary>
    public static readonly IngressLimits Default = new(1 << 20, TimeSpan.FromMinutes(1), TimeSpan.FromMinutes(5));
}
