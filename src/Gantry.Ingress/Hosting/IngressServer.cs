using System.Net;
using System.Text.Json;
using Gantry.Host.Files;
using Gantry.Http;
using Gantry.Ingress.Forwarding;
using Gantry.Ingress.Routing;
using Gantry.Model.Ingress;
using Gantry.Wire;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Yarp.ReverseProxy.Forwarder;

namespace Gantry.Ingress.Hosting;

/// <summary>
/// The process that answers requests. Its worker gives it each configuration over a socket; the last one is also in a
/// file, for its successor. It opens its files and sockets as root, and drops that user before it reads a request.
/// </summary>
/// <param name="owner">The node's data folder, for the access log.</param>
/// <param name="sockets">Descriptors of the listening sockets.</param>
public sealed partial class IngressServer(
    IngressRuntimeFolder folder,
    string owner,
    IngressSocketDescriptors sockets,
    TimeProvider time,
    ILoggerFactory logs
) : IDisposable
{
    private const long MaxAccessLogBytes = 32 << 20;

    /// <summary>Browsers keep idle connections open for minutes.</summary>
    private const int MaxIdleConnections = 16_384;

    /// <summary>The budget has room for this many requests with the largest headers.</summary>
    private const int LargeRequestsInBudget = 8;

    private readonly ILogger _log = logs.CreateLogger<IngressServer>();
    private readonly SemaphoreSlim _applyLock = new(1);
    private readonly IngressRouteTableBuilder _tables = new(time);
    private readonly CertificateTable _certificates = new();
    private readonly ServiceRequestCounters _counters = new(time);
    private readonly PublicListenerOptions _listeners = new();
    private readonly ConnectionBudget _budget = new(MaxIdleConnections, time, logs.CreateLogger<ConnectionBudget>());
    private readonly ProxyProtocolMiddleware _proxyProtocol = new(time);
    private readonly TaskCompletionSource _privilegesDropped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private RequestHandler? _handler;
    private IngressStatus _status = new("", IngressStatus.GetProgramIdentity(Environment.ProcessPath ?? ""));

    /// <param name="finished">
    /// Signals the server to stop accepting connections and exit when the last one closes.
    /// </param>
    public async Task RunAsync(Action onReady, CancellationToken finished)
    {
        var log = new AccessLog(time);
        await using var open = BuildApplication(ListenPublic, builder => builder.Services.AddHttpForwarder());
        _handler = new RequestHandler(
            new RequestForwarder(open.Services.GetRequiredService<IHttpForwarder>(), time),
            _counters,
            log,
            time
        );
        var http3 = Http3Listener.CreateForSocket(sockets.Https, folder, time, _log);
        open.Use(ConnectionBudget.ServeRequestAsync);
        open.Use(
            (context, next) =>
            {
                // Clients move to the successor, which gets the new routes.
                if (finished.IsCancellationRequested)
                    context.Features.GetRequiredFeature<IConnectionLifetimeNotificationFeature>().RequestClose();
                return next(context);
            }
        );
        open.Run(http3 is null ? _handler.HandleAsync : http3.WithAltSvcHeader(_handler.HandleAsync));
        await LoadSavedConfigurationAsync(finished);

        var socket = folder.GetSocketPath(Environment.ProcessId);
        await using var control = BuildApplication(kestrel => kestrel.ListenUnixSocket(socket), _ => { });
        control.Run(HandleControlRequestAsync);
        await open.StartAsync(finished);
        await control.StartAsync(finished);
        IngressRuntimeFolder.ReplaceLink(folder.Control, socket);
        using var endedCts = new CancellationTokenSource();
        var logging = WriteAccessLogAsync(log, endedCts.Token);
        var quic = DropPrivilegesAndServeHttp3Async(http3, finished);
        await await Task.WhenAny(_privilegesDropped.Task, quic);
        onReady();

        await Task.Delay(Timeout.InfiniteTimeSpan, time, finished)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await control.StopAsync(CancellationToken.None);
        using var timeoutCts = new CancellationTokenSource(IngressServerProcess.DrainTimeout, time);
        await open.StopAsync(timeoutCts.Token);
        await quic;
        await endedCts.CancelAsync();
        await logging.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public void Dispose()
    {
        _tables.Dispose();
        _applyLock.Dispose();
    }

    // Capabilities belong to a thread. This one keeps the right to bind the UDP port, and ends when it has done so.
    private Task DropPrivilegesAndServeHttp3Async(Http3Listener? http3, CancellationToken finished) =>
        Task
            .Factory.StartNew(
                () =>
                {
                    // A node that was upgraded under an older systemd unit must keep serving.
                    if (Environment.IsPrivilegedProcess && !ProcessPrivileges.TryDrop(keepsLowPorts: http3 is not null))
                        LogStillRoot();
                    _privilegesDropped.SetResult();
                    return http3?.WaitForPort(finished) == true
                        ? http3.RunAsync(BuildQuicApplication, finished)
                        : Task.CompletedTask;
                },
                CancellationToken.None,
                TaskCreationOptions.LongRunning,
                TaskScheduler.Default
            )
            .Unwrap();

    /// <summary>Opens the files before it returns.</summary>
    private async Task WriteAccessLogAsync(AccessLog log, CancellationToken ct)
    {
        try
        {
            using var file = new RotatingLogFile(Path.Combine(owner, "ingress-access.log"), MaxAccessLogBytes);
            await log.RunAsync(file, ct);
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            LogNoAccessLog(ex.Message);
        }
    }

    private void ListenPublic(KestrelServerOptions kestrel)
    {
        _listeners.Configure(kestrel);
        if (sockets.Http is { } plain)
        {
            var http2 = new CleartextHttp2Middleware(kestrel, time);
            kestrel.ListenHandle(plain, listen =>
            {
                UseConnectionMiddleware(listen);
                listen.Use(next => connection => http2.InvokeAsync(connection, next));
            });
        }

        if (sockets.Https is { } secure)
        {
            kestrel.ListenHandle(secure, listen =>
            {
                UseConnectionMiddleware(listen);
                listen.Use(next => connection => ClientHello.PeekAsync(connection, next));
                listen.UseHttps(_certificates.Handshakes);
                listen.Use(next =>
                    connection =>
                        ConnectionBudget.ServeTlsConnectionAsync(
                            connection,
                            kestrel.Limits.MaxRequestHeadersTotalSize,
                            next
                        )
                );
            });
        }
    }

    private void UseConnectionMiddleware(ListenOptions listen) =>
        listen
            .Use(next => connection => _budget.ServeConnectionAsync(connection, next))
            .Use(next =>
                async connection =>
                {
                    await _privilegesDropped.Task;
                    await _proxyProtocol.InvokeAsync(connection, next);
                }
            );

    private WebApplication BuildQuicApplication(IPEndPoint address)
    {
        var application = BuildApplication(
            kestrel =>
            {
                _listeners.Configure(kestrel);
                kestrel.Listen(address, listen =>
                {
                    listen.Protocols = HttpProtocols.Http3;
                    listen.UseHttps(_certificates.QuicHandshakes);
                    ((IMultiplexedConnectionBuilder)listen).Use(next =>
                        connection => _budget.ServeQuicConnectionAsync(connection, next)
                    );
                });
            },
            builder => builder.WebHost.UseQuic().UseKestrelHttpsConfiguration()
        );
        application.Use(ConnectionBudget.ServeRequestAsync);
        application.Run(_handler!.HandleAsync);
        return application;
    }

    private WebApplication BuildApplication(
        Action<KestrelServerOptions> listen,
        Action<WebApplicationBuilder> configure
    )
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions { ContentRootPath = "/" });
        builder.Services.AddSingleton(logs);
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel =>
            {
                kestrel.AddServerHeader = false;
                listen(kestrel);
            });
        builder.Services.AddSingleton<IConnectionListenerFactory, InheritedSocketListenerFactory>().AddSingleton(time);
        configure(builder);

        // Open connections determine when the server stops; see RunAsync.
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = Timeout.InfiniteTimeSpan);
        return builder.Build();
    }

    private async Task LoadSavedConfigurationAsync(CancellationToken ct)
    {
        try
        {
            await ApplyAsync(await File.ReadAllBytesAsync(folder.Config, ct), ct);
        }
        catch (FileNotFoundException)
        {
            // The first process of this node.
        }
        catch (JsonException ex)
        {
            LogDamaged(ex.Message);
        }
    }

    /// <summary><c>GET</c> returns the status; <c>PUT</c> applies a configuration first.</summary>
    private async Task HandleControlRequestAsync(HttpContext context)
    {
        if (HttpMethods.IsPut(context.Request.Method))
        {
            using var body = new MemoryStream();
            await context.Request.Body.CopyToAsync(body, context.RequestAborted);
            await ApplyAsync(body.ToArray(), context.RequestAborted);
        }

        await context.Response.Body.WriteAsync(
            JsonWithoutDefaults.WriteBytes(
                _status with
                {
                    Traffic = _counters.Totals,
                    Backends = context.Request.Query.ContainsKey(IngressStatus.BackendsParameter)
                        ? await ReadBackendsAsync(context.RequestAborted)
                        : null,
                }
            ),
            context.RequestAborted
        );
    }

    private async Task<List<BackendTraffic>> ReadBackendsAsync(CancellationToken ct)
    {
        await _applyLock.WaitAsync(ct);
        try
        {
            return _tables.ReadTraffic();
        }
        finally
        {
            _applyLock.Release();
        }
    }

    /// <exception cref="JsonException">The configuration is invalid; the previous one stays active.</exception>
    private async Task ApplyAsync(byte[] config, CancellationToken ct)
    {
        var next = JsonWithoutDefaults.Read<IngressConfig>(config);
        await _applyLock.WaitAsync(ct);
        try
        {
            var limits = next.Limits ?? IngressLimits.Default;
            _listeners.Use(limits);
            _budget.MaxBytes = Math.Max(
                ConnectionBudget.DefaultMaxBytes,
                (long)LargeRequestsInBudget * limits.MaxHeaderBytes
            );
            _proxyProtocol.Use(next.ProxyProtocolPeers ?? []);
            _certificates.Use(next.Certificates, next.Challenges);
            _handler!.Use(_tables.Build(next), next);
            _status = _status with { Config = IngressStatus.ComputeHash(config) };
        }
        finally
        {
            _applyLock.Release();
        }
    }

    [LoggerMessage(
        LogLevel.Warning,
        "Cannot read the stored ingress configuration; waiting for a new one from the worker: {Reason}"
    )]
    private partial void LogDamaged(string reason);

    [LoggerMessage(
        LogLevel.Warning,
        "The proxy runs as root, because it lacks the capabilities SETUID and SETGID. Run 'gantry doctor'"
    )]
    private partial void LogStillRoot();

    [LoggerMessage(LogLevel.Warning, "Requests are not logged until the proxy restarts: {Reason}")]
    private partial void LogNoAccessLog(string reason);
}

/// <summary>The file descriptors of the inherited listening sockets.</summary>
/// <param name="Http">The descriptor of the HTTP socket, or null if there is none.</param>
/// <param name="Https">The descriptor of the HTTPS socket, or null if there is none.</param>
public sealed record IngressSocketDescriptors(ulong? Http, ulong? Https);
