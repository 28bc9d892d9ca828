using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Gantry.Ingress.Forwarding;
using Gantry.Ingress.Routing;
using Gantry.Model.Files;
using Gantry.Model.Ingress;
using Gantry.Model.Wire;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Yarp.ReverseProxy.Forwarder;

namespace Gantry.Ingress.Hosting;

/// <summary>The process that answers requests. Its worker gives it each configuration over a socket; the last one is also in a file, for its successor.</summary>
/// <param name="owner">The node's data folder, for the access log.</param>
/// <param name="sockets">Descriptors of the listening sockets.</param>
public sealed partial class IngressServer(IngressRuntimeFolder folder, string owner, IngressSocketDescriptors sockets, TimeProvider time, ILoggerFactory logs) : IDisposable
{
    /// <summary>How long streams of a task that has left the service may go on: about as long as the task itself may.</summary>
    private static readonly TimeSpan TaskDrain = TimeSpan.FromSeconds(30);

    private readonly ILogger _log = logs.CreateLogger<IngressServer>();
    private readonly SemaphoreSlim _applying = new(1);
    private readonly IngressRouteTableBuilder _tables = new(TaskDrain, time);
    private readonly CertificateTable _certificates = new();
    private readonly ServiceRequestCounters _counters = new();
    private readonly PublicListenerOptions _listeners = new();
    private RequestHandler? _handler;
    private IngressStatus _status = new("", IngressStatus.ProgramOf(Environment.ProcessPath ?? ""));

    /// <param name="finished">No further connections are wanted: it ends with the last open one.</param>
    public async Task RunAsync(Action ready, CancellationToken finished)
    {
        var log = new AccessLog(Path.Combine(owner, "ingress-access.log"), time);
        await using var open = Application(ListenPublic, builder => builder.Services.AddHttpForwarder());
        _handler = new RequestHandler(new RequestForwarder(open.Services.GetRequiredService<IHttpForwarder>(), time), _counters, log, time);
        var http3 = Http3Listener.Beside(sockets.Https, folder, time, _log);
        open.Run(http3 is null ? _handler.AnswerAsync : http3.Announcing(_handler.AnswerAsync));
        await RecallAsync(finished);

        var socket = folder.SocketOf(Environment.ProcessId);
        await using var control = Application(kestrel => kestrel.ListenUnixSocket(socket), _ => { });
        control.Run(ControlAsync);
        await open.StartAsync(finished);
        await control.StartAsync(finished);
        IngressRuntimeFolder.Link(folder.Control, socket);
        ready();

        using var ended = new CancellationTokenSource();
        var logging = log.RunAsync(ended.Token);
        var quic = http3?.RunAsync(QuicApplication, finished) ?? Task.CompletedTask;
        await Task.Delay(Timeout.InfiniteTimeSpan, time, finished).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await control.StopAsync(CancellationToken.None);
        using var patience = new CancellationTokenSource(IngressServerProcess.Drain, time);
        await open.StopAsync(patience.Token);
        await quic;
        await ended.CancelAsync();
        await logging.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public void Dispose()
    {
        _tables.Dispose();
        _applying.Dispose();
    }

    private void ListenPublic(KestrelServerOptions kestrel)
    {
        _listeners.Configure(kestrel);
        if (sockets.Http is { } plain)
            kestrel.ListenHandle(plain);
        if (sockets.Https is { } secure)
        {
            kestrel.ListenHandle(secure, listen =>
            {
                listen.Use(next => async connection =>
                {
                    if (_certificates.HasProofs)
                        await TlsAlpnChallengeCertificate.RecognizeAsync(connection);
                    await next(connection);
                });
                listen.UseHttps(_certificates.Handshakes);
            });
        }
    }

    private WebApplication QuicApplication(IPEndPoint address)
    {
        var application = Application(
            kestrel =>
            {
                _listeners.Configure(kestrel);
                kestrel.Listen(address, listen =>
                {
                    listen.Protocols = HttpProtocols.Http3;
                    listen.UseHttps(_certificates.QuicHandshakes);
                });
            },
            builder => builder.WebHost.UseQuic().UseKestrelHttpsConfiguration());
        application.Run(_handler!.AnswerAsync);
        return application;
    }

    private WebApplication Application(Action<KestrelServerOptions> listen, Action<WebApplicationBuilder> configure)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton(logs);
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            listen(kestrel);
        });
        builder.Services.AddSingleton<IConnectionListenerFactory, InheritedSocketListenerFactory>().AddSingleton(time);
        configure(builder);

        // Connections decide when it ends, see RunAsync.
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = Timeout.InfiniteTimeSpan);
        return builder.Build();
    }

    private async Task RecallAsync(CancellationToken ct)
    {
        try
        {
            await ApplyAsync(await File.ReadAllBytesAsync(folder.Config, ct), ct);
        }
        catch (FileNotFoundException)
        {
            // The first process of this node.
        }
        catch (JsonException damaged)
        {
            LogDamaged(damaged.Message);
        }
    }

    /// <summary><c>GET</c> says what it does; <c>PUT</c> gives it a configuration first.</summary>
    private async Task ControlAsync(HttpContext context)
    {
        if (HttpMethods.IsPut(context.Request.Method))
        {
            using var body = new MemoryStream();
            await context.Request.Body.CopyToAsync(body, context.RequestAborted);
            var config = body.ToArray();
            await ApplyAsync(config, context.RequestAborted);
            DurableFile.Write(folder.Config, config);
        }

        await context.Response.Body.WriteAsync(JsonWithoutDefaults.WriteBytes(_status with { Traffic = _counters.Totals }), context.RequestAborted);
    }

    /// <exception cref="JsonException">It is no configuration: the one from before goes on.</exception>
    private async Task ApplyAsync(byte[] config, CancellationToken ct)
    {
        var next = JsonWithoutDefaults.Read<IngressConfig>(config);
        await _applying.WaitAsync(ct);
        try
        {
            _listeners.Use(next.Limits ?? IngressLimits.Default);
            _certificates.Use(next.Certificates, next.Challenges);
            _handler!.Use(_tables.Build(next), next);
            _status = _status with { Config = IngressStatus.HashOf(config) };
        }
        finally
        {
            _applying.Release();
        }
    }

    [LoggerMessage(LogLevel.Warning, "Cannot read the stored ingress configuration; waiting for a new one from the worker: {Reason}")]
    private partial void LogDamaged(string reason);
}

/// <param name="Http">Null: none.</param>
/// <param name="Https">Null: none.</param>
public sealed record IngressSocketDescriptors(ulong? Http, ulong? Https);

/// <summary>Finds the certificate for a host name: an exact one before a wildcard. Replaced as a whole with each configuration.</summary>
internal sealed class CertificateTable
{
    private volatile IReadOnlyDictionary<string, LoadedCertificate> _byHost = new Dictionary<string, LoadedCertificate>();

    private volatile Dictionary<string, TlsAlpnChallengeCertificate> _proofs = [];

    /// <summary>Whether an ACME server may come and look at a certificate.</summary>
    public bool HasProofs => _proofs.Count > 0;

    /// <summary>TLS options for a listener: the certificate is selected for each connection.</summary>
    public TlsHandshakeCallbackOptions Handshakes => new()
    {
        OnConnection = context => new ValueTask<SslServerAuthenticationOptions>(_proofs.TryGetValue(GetServerName(context), out var proof) && TlsAlpnChallengeCertificate.IsAskedBy(context.Connection)
            ? proof.Options
            : OptionsFor(GetServerName(context), [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11])),
    };

    /// <summary>The same for HTTP/3, over which no ACME server asks.</summary>
    public TlsHandshakeCallbackOptions QuicHandshakes => new()
    {
        OnConnection = context => new ValueTask<SslServerAuthenticationOptions>(OptionsFor(GetServerName(context), [SslApplicationProtocol.Http3])),
    };

    /// <summary>Certificates that cannot be read are left out; the manager checks them before it stores them.</summary>
    public void Use(IReadOnlyList<IngressCertificate> certificates, IReadOnlyList<AcmeChallenge> challenges)
    {
        _proofs = challenges.Where(c => c.TlsHost is not null).DistinctBy(c => c.TlsHost).ToDictionary(c => c.TlsHost!, c => new TlsAlpnChallengeCertificate(c), StringComparer.OrdinalIgnoreCase);
        var before = _byHost.Values.DistinctBy(s => s.Pem).ToDictionary(s => s.Pem);
        var next = new Dictionary<string, LoadedCertificate>(StringComparer.Ordinal);
        foreach (var certificate in certificates.Where(c => c.Pem is not null))
        {
            var shown = before.GetValueOrDefault(certificate.Pem!) ?? new LoadedCertificate(certificate.Pem!, ContextOf(certificate.Pem!));
            foreach (var host in certificate.Hosts)
                next.TryAdd(host, shown);
        }

        _byHost = next;
    }

    // .NET decodes an international name, which certificates have in its ASCII form.
    private static string GetServerName(TlsHandshakeCallbackContext context) => new HostString(context.ClientHelloInfo.ServerName).ToUriComponent();

    private SslServerAuthenticationOptions OptionsFor(string host, List<SslApplicationProtocol> protocols) => new()
    {
        ServerCertificateContext = Find(host) ?? throw new AuthenticationException("There is no certificate for this host."),
        ApplicationProtocols = protocols,

        // Set explicitly, or the machine's OpenSSL settings would decide.
        EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13,
    };

    private SslStreamCertificateContext? Find(string host)
    {
        var (name, known) = (IngressHostNameNormalizer.Normalize(host), _byHost);
        var dot = name.IndexOf('.', StringComparison.Ordinal);
        return known.TryGetValue(name, out var shown) || (dot > 0 && known.TryGetValue($"*{name[dot..]}", out shown)) || known.TryGetValue("*", out shown) ? shown.Context : null;
    }

    private static SslStreamCertificateContext ContextOf(string pem)
    {
        var chain = new X509Certificate2Collection();
        chain.ImportFromPem(pem);
        return SslStreamCertificateContext.Create(X509Certificate2.CreateFromPem(pem, pem), [.. chain.Skip(1)], offline: true);
    }

    private sealed record LoadedCertificate(string Pem, SslStreamCertificateContext Context);
}
