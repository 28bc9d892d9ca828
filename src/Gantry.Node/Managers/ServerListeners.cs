using System.Net;
using Gantry.Http;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Manager.Hosting;
using Gantry.Manager.Transport.Grpc;
using Gantry.Manager.Transport.OpenApi;
using Gantry.Nodes.Components;
using Gantry.Nodes.Http;
using Gantry.Nodes.Platform;
using Gantry.Nodes.Replication;
using Gantry.Nodes.Settings;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Yarp.ReverseProxy.Forwarder;

namespace Gantry.Nodes.Managers;

/// <summary>The server's listeners: the control API on its unix socket and over TLS, and telemetry.</summary>
internal sealed class ServerListeners : IAsyncDisposable
{
    /// <summary>For all ports together. A worker's connection does not count, because it always has a request.</summary>
    private const int MaxIdleConnections = 1024;

    private readonly ConnectionBudget _budget;
    private readonly ServerSettings _settings;
    private readonly NodePlatform _platform;
    private readonly WebApplication _control;
    private readonly WebApplication _telemetry;

    // Created by the first call, because most servers never get one.
    private readonly Lazy<RequestPipeline> _grpc;
    private bool _hasOwnPort;
    private bool _hasSocket;
    private Task? _stopped;

    public ServerListeners(
        ServerSettings settings,
        RequestRouter router,
        ClusterCertificateAuthority authority,
        NodeAddressTracker nodeAddresses,
        NodePlatform platform
    )
    {
        (_settings, _platform) = (settings, platform);
        var (time, logs) = (platform.Time, platform.Logs);
        _budget = new ConnectionBudget(MaxIdleConnections, time, logs.CreateLogger<ConnectionBudget>());
        ControlApiRoutes.RefuseBareLineFeeds();
        _control = WebApplications.Build(
            logs,
            kestrel => ListenControl(kestrel, authority, time, logs.CreateLogger<ServerListeners>()),
            services => platform.Transport.AddListenerServices(services.AddHttpForwarder())
        );

        _grpc = new(() =>
            new RequestPipeline(
                logs,
                services =>
                    services.AddGrpcApi(
                        new ControlServiceAdapter(router.ServeControlAsync),
                        new GrpcHealthService(() => router.HasLeader, time, _control.Lifetime.ApplicationStopping)
                    ),
                app => app.MapGrpcApi()
            )
        );

        _control.Use(ConnectionBudget.ServeRequestAsync);
        _control.Use(nodeAddresses.InvokeAsync);

        // The follower that forwards a request has checked the name, which is its own.
        var hosts = new HostHeaderCheck([.. GetOwnNames()]);
        _control.Use(next => http => ForwardedRequest.IsClaimed(http) ? router.ServeControlAsync(http) : next(http));
        _control.Use(next => http => http.Request.IsHttps ? hosts.InvokeAsync(http, next) : next(http));
        _control.Use(next => http => GrpcApi.IsCall(http.Request) ? _grpc.Value.InvokeAsync(http) : next(http));
        _control.Use(next => http => platform.Process.ServeWebUiAsync(http, next));
        _control.Run(router.ServeControlAsync);

        _telemetry = WebApplications.Build(
            logs,
            kestrel => kestrel.Listen(settings.TelemetryListen, UseBudget),
            platform.Transport.AddListenerServices
        );
        _telemetry.Use(ConnectionBudget.ServeRequestAsync);

        // On another address telemetry is open to anyone who can reach it, and Prometheus may know the machine by any
        // name.
        if (IPAddress.IsLoopback(settings.TelemetryListen.Address))
            _telemetry.Use(next => http => hosts.InvokeAsync(http, next));
        _telemetry.Use(next =>
            http => ApiExplorer.IsForDocument(http.Request) ? router.ServeControlAsync(http) : next(http)
        );
        _telemetry.Use(next =>
            http => ApiExplorer.IsForPage(http.Request) ? RedirectToExplorerAsync(http) : next(http)
        );
        _telemetry.Run(router.ServeTelemetryAsync);
    }

    public IHttpForwarder Forwarder => _control.Services.GetRequiredService<IHttpForwarder>();

    /// <summary>The URL of the web UI.</summary>
    public string PageAddress =>
        _hasOwnPort
            ? new UriBuilder(_settings.ManagerAddress) { Port = _settings.UiListen?.Port ?? 0 }.Uri.ToString()
            : $"{_settings.ManagerAddress}/";

    /// <exception cref="NodeException">An address is already in use.</exception>
    public async Task StartAsync(CancellationToken ct)
    {
        await StartAsync(_control, $"{_settings.ApiListen}", "--api-listen", ct);
        _hasSocket = true;
        await StartAsync(_telemetry, $"{_settings.TelemetryListen}", "--telemetry-listen", ct);
    }

    /// <summary>Stops accepting connections, and lets requests finish for a short time. Safe to repeat.</summary>
    public Task StopAsync() => _stopped ??= StopOnceAsync();

    public async ValueTask DisposeAsync()
    {
        await _control.DisposeAsync();
        await _telemetry.DisposeAsync();
        if (_grpc.IsValueCreated)
            await _grpc.Value.DisposeAsync();
    }

    // A browser that came through loopback may not reach the advertised address, for example that of a container.
    private Task RedirectToExplorerAsync(HttpContext http)
    {
        var target = new UriBuilder(_settings.ManagerAddress) { Path = $"{ApiExplorer.PagePath}/" };
        if (http.Request.Host.Host is "localhost" or "127.0.0.1" && GetHostIp(_settings.ApiListen) is null)
            target.Host = http.Request.Host.Host;
        http.Response.Redirect(target.Uri.AbsoluteUri);
        return Task.CompletedTask;
    }

    private async Task StopOnceAsync()
    {
        using var timeout = new CancellationTokenSource(ComponentGroup.ShutdownTimeout, _platform.Time);
        await Task.WhenAll(_control.StopAsync(timeout.Token), _telemetry.StopAsync(timeout.Token));
        if (_hasSocket)
            File.Delete(_settings.SocketPath);
    }

    private static async Task StartAsync(WebApplication app, string address, string flag, CancellationToken ct)
    {
        try
        {
            await app.StartAsync(ct);
        }
        catch (IOException ex)
        {
            throw new NodeException(
                NodeFailure.Other,
                $"Cannot listen on {address}: {ex.Message}",
                $"Stop the process that uses the address, or choose another one with {flag}."
            );
        }
    }

    private void ListenControl(
        KestrelServerOptions kestrel,
        ClusterCertificateAuthority authority,
        TimeProvider time,
        ILogger log
    )
    {
        var certificate = new ServerCertificateProvider(authority, [.. GetOwnNames()], [.. GetOwnAddresses()], time)
        {
            FindOther = name => _settings.IsAdvertised(name) ? null : _settings.Certificate?.Find(name, time, log),
        };
        kestrel.ListenUnixSocket(_settings.SocketPath, listen => listen.Protocols = HttpProtocols.Http1);
        kestrel.Listen(_settings.ApiListen, ListenWithTls);

        // The same page is also at the API's address, so the server starts even if another program uses this port.
        if (_settings.UiListen is { } page && (_hasOwnPort = _platform.Transport.IsFree(page)))
            kestrel.Listen(page, ListenWithTls);

        void ListenWithTls(ListenOptions listen)
        {
            UseBudget(listen);
            listen.Use(next => connection => HttpsRedirect.InvokeAsync(connection, next));
            listen.UseHttps(certificate.Handshakes);
            listen.Use(next =>
                connection =>
                    ConnectionBudget.ServeTlsConnectionAsync(
                        connection,
                        kestrel.Limits.MaxRequestHeadersTotalSize,
                        next
                    )
            );
        }
    }

    private void UseBudget(ListenOptions listen) =>
        listen.Use(next => connection => _budget.ServeConnectionAsync(connection, next));

    private IEnumerable<string> GetOwnNames() =>
        [
            "localhost",
            _settings.Name,
            Dns.GetHostName(),
            .. _settings
                .TlsSans.Prepend(_settings.Advertise)
                .Where(name => !IPAddress.TryParse(name, out _))
                .Select(name => name.TrimEnd('.')),
        ];

    private IEnumerable<IPAddress> GetOwnAddresses()
    {
        yield return IPAddress.Loopback;
        yield return IPAddress.IPv6Loopback;
        foreach (var name in _settings.TlsSans.Prepend(_settings.Advertise))
        {
            if (IPAddress.TryParse(name, out var address))
                yield return address;
        }

        if (GetHostIp(_settings.ApiListen) is not null)
            yield return _settings.ApiListen.Address;
    }

    /// <summary>Returns each <c>HOST:PORT</c> for which the certificate of the control API is valid.</summary>
    public List<string> GetApiAddresses() =>
        [
            .. GetOwnNames().Select(name => $"{name}:{_settings.ApiListen.Port}"),
            .. GetOwnAddresses().Select(address => $"{new IPEndPoint(address, _settings.ApiListen.Port)}"),
        ];

    public List<ServerListeningPort> GetReservedPorts(bool isReplicated) =>
        [
            new(_settings.ApiListen.Port, "tcp", GetHostIp(_settings.ApiListen), "the control API"),
            .. _settings.UiListen is { } page
                ? [new ServerListeningPort(page.Port, "tcp", GetHostIp(page), "the web UI")]
                : Array.Empty<ServerListeningPort>(),
            new(_settings.TelemetryListen.Port, "tcp", GetHostIp(_settings.TelemetryListen), "telemetry"),
            .. isReplicated && _settings.Replication.PeerListen is var peer
                ? [new ServerListeningPort(peer.Port, "tcp", GetHostIp(peer), "replication between managers")]
                : Array.Empty<ServerListeningPort>(),
        ];

    private static string? GetHostIp(IPEndPoint endpoint) =>
        endpoint.Address.Equals(IPAddress.Any) || endpoint.Address.Equals(IPAddress.IPv6Any)
            ? null
            : endpoint.Address.ToString();
}
