using System.Net;
using System.Net.Sockets;
using Gantry.Backup.Storage;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Stacks;
using Gantry.Manager.Features.Telemetry;
using Gantry.Manager.Features.Users;
using Gantry.Manager.Hosting;
using Gantry.Manager.Leadership;
using Gantry.Manager.Operations;
using Gantry.Manager.Transport;
using Gantry.Manager.Transport.OpenApi;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Gantry.Roles;

/// <summary>The server's listeners: the control API on its unix socket and over TLS, and telemetry.</summary>
internal sealed class ServerListeners : IAsyncDisposable
{
    private readonly ServerSettings _settings;
    private readonly DataKeyCipher _cipher;
    private readonly WebApplication _control;
    private readonly WebApplication _telemetry;
    private bool _hasOwnPort;

    public ServerListeners(
        ServerSettings settings,
        ManagerComponents manager,
        WorkerComponents worker,
        DataKeyCipher cipher,
        EncryptionKeyStore keys,
        ClusterCertificateAuthority authority,
        AdminToken token,
        TimeProvider time,
        ILoggerFactory logs
    )
    {
        _settings = settings;
        _cipher = cipher;
        var now = time.GetUtcNow();
        var streams = new WorkerStreamOpener(manager.Sessions.OpenAsync, manager.Ids);
        IReadOnlyList<string> managers = [settings.ManagerAddress];
        var runtimeStatus = new ServerRuntimeStatus(
            ProductVersion.Text,
            settings.Etcd is null ? "sqlite" : "etcd",
            now,
            () => worker.Identity.Id,
            _ => Task.FromResult(ServerSelfChecks.Run(manager.Store, worker, cipher, settings.DataDirectory))
        )
        {
            PageAddress = () =>
                _hasOwnPort
                    ? new UriBuilder(settings.ManagerAddress) { Port = settings.UiListen?.Port ?? 0 }.Uri.ToString()
                    : $"{settings.ManagerAddress}/",
        };
        var api = new ControlApiDependencies(
            manager.Store,
            streams,
            runtimeStatus,
            authority,
            manager.Sessions,
            manager.Usages,
            () => managers,
            time
        );
        _control = BuildApplication(
            logs,
            kestrel => ListenControl(kestrel, authority, time),
            services =>
                services
                    .AddControlApi(api, manager.Ids, keys, cipher, GetReservedPorts())
                    .AddSingleton(manager.Events)
                    .AddSingleton(FolderBackupStorage.FromDataDirectory(settings.DataDirectory))
        );
        var authenticator = new RequestAuthenticator(
            token,
            _control.Services.GetRequiredService<CredentialOperations>(),
            new NodeAuthenticator(authority, manager.Store, time)
        );
        var hosts = new HostHeaderCheck([.. GetOwnNames()]);
        _control.Use(next => http => http.Request.IsHttps ? hosts.InvokeAsync(http, next) : next(http));
        _control.Use(next => http => WebUiFileServer.InvokeAsync(http, next));
        _control.MapControlApi(authenticator.Authenticate);

        _telemetry = BuildApplication(logs, kestrel => kestrel.Listen(settings.TelemetryListen), _ => { });

        // On another address telemetry is open to anyone who can reach it, and Prometheus may know the machine by any
        // name.
        if (IPAddress.IsLoopback(settings.TelemetryListen.Address))
            _telemetry.Use(next => http => hosts.InvokeAsync(http, next));
        _telemetry.MapTelemetry(manager.Store, manager.Usages, runtimeStatus, time, ct =>
            OpenApiDocumentBuilder.WriteAsync(_control.Services, ct)
        );
    }

    /// <summary>The background work that features have registered.</summary>
    public IEnumerable<LeaderLoop> LeaderLoops => _control.Services.GetServices<LeaderLoop>();

    public bool AreSecretsLocked => _cipher.IsLocked;

    /// <exception cref="CliException">An address is already in use.</exception>
    public async Task StartAsync(CancellationToken ct)
    {
        using (ControlSocket.RestrictToOwnerAndGroup())
            await StartAsync(_control, $"{_settings.ApiListen}", "--api-listen", ct);
        ControlSocket.GrantGroupAccess(_settings.SocketPath);
        await StartAsync(_telemetry, $"{_settings.TelemetryListen}", "--telemetry-listen", ct);
    }

    public async Task StopAsync(CancellationToken ct)
    {
        await Task.WhenAll(_control.StopAsync(ct), _telemetry.StopAsync(ct));
        File.Delete(_settings.SocketPath);
    }

    public async ValueTask DisposeAsync()
    {
        await _control.DisposeAsync();
        await _telemetry.DisposeAsync();
    }

    private static WebApplication BuildApplication(
        ILoggerFactory logs,
        Action<KestrelServerOptions> listen,
        Action<IServiceCollection> services
    )
    {
        // An empty builder: the others read appsettings.json from the working directory, watch that folder, and listen
        // on addresses from environment variables that may belong to another program.
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton(logs).AddRoutingCore();
        services(builder.Services);
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel =>
            {
                kestrel.AddServerHeader = false;
                listen(kestrel);
            });
        return builder.Build();
    }

    private static async Task StartAsync(WebApplication app, string address, string flag, CancellationToken ct)
    {
        try
        {
            await app.StartAsync(ct);
        }
        catch (IOException ex)
        {
            throw new CliException(
                ExitCode.Error,
                $"Cannot listen on {address}: {ex.Message}",
                $"Stop the process that uses the address, or choose another one with {flag}."
            );
        }
    }

    private void ListenControl(KestrelServerOptions kestrel, ClusterCertificateAuthority authority, TimeProvider time)
    {
        var certificate = new ServerCertificateProvider(authority, [.. GetOwnNames()], [.. GetOwnAddresses()], time);
        kestrel.ListenUnixSocket(_settings.SocketPath, listen => listen.Protocols = HttpProtocols.Http1);
        kestrel.Listen(_settings.ApiListen, ListenWithTls);
        if (_settings.UiListen is { } page && (_hasOwnPort = IsFree(page)))
            kestrel.Listen(page, ListenWithTls);

        void ListenWithTls(ListenOptions listen)
        {
            listen.Use(next => connection => HttpsRedirect.InvokeAsync(connection, next));
            listen.UseHttps(certificate.Handshakes);
        }
    }

    // The same page is also at the API's address, so the server starts even if another program uses this port.
    private static bool IsFree(IPEndPoint address)
    {
        using var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(address);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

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

    private List<ServerListeningPort> GetReservedPorts() =>
        [
            new(_settings.ApiListen.Port, "tcp", GetHostIp(_settings.ApiListen), "the control API"),
            .. _settings.UiListen is { } page
                ? [new ServerListeningPort(page.Port, "tcp", GetHostIp(page), "the web UI")]
                : Array.Empty<ServerListeningPort>(),
            new(_settings.TelemetryListen.Port, "tcp", GetHostIp(_settings.TelemetryListen), "telemetry"),
        ];

    private static string? GetHostIp(IPEndPoint endpoint) =>
        endpoint.Address.Equals(IPAddress.Any) || endpoint.Address.Equals(IPAddress.IPv6Any)
            ? null
            : endpoint.Address.ToString();
}
