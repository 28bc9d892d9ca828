using System.Net;
using System.Text.Json;
using Gantry.Ingress.Forwarding;
using Gantry.Ingress.Routing;
using Gantry.Model.Files;
using Gantry.Model.Ingress;
using Gantry.Model.Wire;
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
/// file, for its successor.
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
    /// <summary>
    /// How long streams to a task may continue after it leaves the service: about as long as the task itself may run.
    /// </summary>
    private static readonly TimeSpan TaskDrainTimeout = TimeSpan.FromSeconds(30);

    private readonly ILogger _log = logs.CreateLogger<IngressServer>();
    private readonly SemaphoreSlim _applyLock = new(1);
    private readonly IngressRouteTableBuilder _tables = new(TaskDrainTimeout, time);
    private readonly CertificateTable _certificates = new();
    private readonly ServiceRequestCounters _counters = new(time);
    private readonly PublicListenerOptions _listeners = new();
    private readonly ProxyProtocolMiddleware _proxyProtocol = new(time);
    private RequestHandler? _handler;
    private IngressStatus _status = new("", IngressStatus.GetProgramIdentity(Environment.ProcessPath ?? ""));

    /// <param name="finished">
    /// Signals the server to stop accepting connections and exit when the last one closes.
    /// </param>
    public async Task RunAsync(Action onReady, CancellationToken finished)
    {
        var log = new AccessLog(Path.Combine(owner, "ingress-access.log"), time);
        await using var open = BuildApplication(ListenPublic, builder => builder.Services.AddHttpForwarder());
        _handler = new RequestHandler(
            new RequestForwarder(open.Services.GetRequiredService<IHttpForwarder>(), time),
            _counters,
            log,
            time
        );
        var http3 = Http3Listener.CreateForSocket(sockets.Https, folder, time, _log);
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
        onReady();

        using var endedCts = new CancellationTokenSource();
        var logging = log.RunAsync(endedCts.Token);
        var quic = http3?.RunAsync(BuildQuicApplication, finished) ?? Task.CompletedTask;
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

    private void ListenPublic(KestrelServerOptions kestrel)
    {
        _listeners.Configure(kestrel);
        if (sockets.Http is { } plain)
            kestrel.ListenHandle(plain, UseProxyProtocol);
        if (sockets.Https is { } secure)
        {
            kestrel.ListenHandle(secure, listen =>
            {
                UseProxyProtocol(listen);
                listen.Use(next =>
                    async connection =>
                    {
                        if (_certificates.HasProofs)
                            await TlsAlpnChallengeCertificate.DetectChallengeAsync(connection);
                        await next(connection);
                    }
                );
                listen.UseHttps(_certificates.Handshakes);
            });
        }
    }

    private void UseProxyProtocol(ListenOptions listen) =>
        listen.Use(next => connection => _proxyProtocol.InvokeAsync(connection, next));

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
                });
            },
            builder => builder.WebHost.UseQuic().UseKestrelHttpsConfiguration()
        );
        application.Run(_handler!.HandleAsync);
        return application;
    }

    private WebApplication BuildApplication(
        Action<KestrelServerOptions> listen,
        Action<WebApplicationBuilder> configure
    )
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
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
            var config = body.ToArray();
            await ApplyAsync(config, context.RequestAborted);
            DurableFile.Write(folder.Config, config);
        }

        await context.Response.Body.WriteAsync(
            JsonWithoutDefaults.WriteBytes(_status with { Traffic = _counters.Totals }),
            context.RequestAborted
        );
    }

    /// <exception cref="JsonException">The configuration is invalid; the previous one stays active.</exception>
    private async Task ApplyAsync(byte[] config, CancellationToken ct)
    {
        var next = JsonWithoutDefaults.Read<IngressConfig>(config);
        await _applyLock.WaitAsync(ct);
        try
        {
            _listeners.Use(next.Limits ?? IngressLimits.Default);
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
}

/// <summary>The file descriptors of the inherited listening sockets.</summary>
/// <param name="Http">The descriptor of the HTTP socket, or null if there is none.</param>
/// <param name="Https">The descriptor of the HTTPS socket, or null if there is none.</param>
public sealed record IngressSocketDescriptors(ulong? Http, ulong? Https);
