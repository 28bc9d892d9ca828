using Gantry.Ingress.Forwarding;
using Gantry.Model.Ingress;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Gantry.Ingress.Hosting;

/// <summary>
/// Configures the servers that answer clients. Kestrel's defaults suit an application; a proxy must pass more.
/// Thread-safe.
/// </summary>
internal sealed class PublicListenerOptions
{
    /// <summary>
    /// Kestrel also limits the number of headers. One header is allowed per this many bytes of the size limit.
    /// </summary>
    private const int BytesPerHeader = 128;

    private readonly List<KestrelServerLimits> _servers = [];
    private IngressLimits _limits = IngressLimits.Default;

    public void Configure(KestrelServerOptions kestrel)
    {
        kestrel.RequestHeaderEncodingSelector = static _ => RouteHeaders.Encoding;
        kestrel.ResponseHeaderEncodingSelector = static _ => RouteHeaders.Encoding;

        // A target that is a whole URL takes precedence over the Host header (RFC 9112, 3.2.2).
        kestrel.AllowHostHeaderOverride = true;

        // Routes have their own limits for the body, and the listener has its own buffers.
        kestrel.Limits.MaxRequestBodySize = null;
        kestrel.Limits.MinRequestBodyDataRate = null;
        kestrel.Limits.MaxRequestBufferSize = null;

        // The remaining file descriptors are reserved for connections to tasks, without which no request can be served.
        kestrel.Limits.MaxConcurrentConnections = NativeMethods.RaiseOpenFiles() / 4 * 3;

        // A browser that pauses a download reads nothing for a while.
        kestrel.Limits.MinResponseDataRate = new MinDataRate(bytesPerSecond: 1, gracePeriod: TimeSpan.FromMinutes(1));
        lock (_servers)
        {
            _servers.Add(kestrel.Limits);
            Use(_limits);
        }
    }

    /// <summary>Applies the limits to all new connections.</summary>
    public void Use(IngressLimits limits)
    {
        lock (_servers)
        {
            _limits = limits;
            foreach (var server in _servers)
            {
                server.MaxRequestLineSize = server.MaxRequestHeadersTotalSize = limits.MaxHeaderBytes;
                server.Http2.MaxRequestHeaderFieldSize = server.Http3.MaxRequestHeaderFieldSize = limits.MaxHeaderBytes;
                server.MaxRequestHeaderCount = limits.MaxHeaderBytes / BytesPerHeader;
                server.RequestHeadersTimeout = limits.HeaderTimeout;
                server.KeepAliveTimeout = limits.KeepAliveTimeout;
            }
        }
    }
}
