using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;
using Gantry.Client;
using Gantry.Compose;
using Gantry.Manager.Api;
using Gantry.Manager.Api.OpenApi;
using Gantry.Manager.Api.Telemetry;
using Gantry.Manager.Control;
using Gantry.Manager.Security;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Nodes;
using Gantry.Model.Stacks;
using Gantry.Output;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Gantry.Roles;

/// <summary>The server's listeners: the control API on its unix socket and over TLS, and telemetry.</summary>
internal sealed class ServerListeners : IAsyncDisposable
{
    private readonly ServerSettings _settings;
    private readonly DataKeyCipher _box;
    private readonly WebApplication _control;
    private readonly WebApplication _telemetry;
    private bool _hasOwnPort;

    public ServerListeners(
        ServerSettings settings, ManagerComponents manager, WorkerComponents worker, DataKeyCipher box, EncryptionKeyStore keys, ClusterCertificateAuthority authority, AdminToken token,
        TimeProvider time, ILoggerFactory logs)
    {
        _settings = settings;
        _box = box;
        var now = time.GetUtcNow();
        _control = Application(logs, kestrel => ListenControl(kestrel, authority, time), services => services.AddControlApi());
        var streams = new WorkerStreamOpener(manager.Sessions.OpenAsync, manager.Ids);
        IReadOnlyList<string> managers = [settings.ManagerAddress];
        var commands = ControlOperations.For(manager.Store, manager.Ids, time, box, keys, streams, authority, () => managers, UploadedComposeReader.Read, ReservedPorts());
        var facts = new ServerRuntimeStatus(
            ProductVersion.Text, "sqlite", now, () => worker.Identity.Id, _ => Task.FromResult(ServerSelfChecks.Of(manager.Store.Current, worker, box, settings.DataDirectory)))
        {
            PageAddress = () => _hasOwnPort ? new UriBuilder(settings.ManagerAddress) { Port = settings.UiListen?.Port ?? 0 }.Uri.ToString() : $"{settings.ManagerAddress}/",
        };
        var callers = new RequestAuthenticator(token, commands.Credentials, new NodeAuthenticator(authority, manager.Store, time));
        var hosts = new HostHeaderCheck([.. OwnNames()]);
        _control.Use(next => http => http.Request.IsHttps ? hosts.InvokeAsync(http, next) : next(http));
        _control.Use(next => http => WebUiFileServer.InvokeAsync(http, next));
        _control.MapControlApi(new ControlApiDependencies(manager.Store, commands, streams, facts, authority, manager.Sessions, manager.Usages, manager.Events, () => managers, callers.Of, time));

        _telemetry = Application(logs, kestrel => kestrel.Listen(settings.TelemetryListen), _ => { });

        // On another address it is open to all who reach it, and Prometheus may know the machine by any name.
        if (IPAddress.IsLoopback(settings.TelemetryListen.Address))
            _telemetry.Use(next => http => hosts.InvokeAsync(http, next));
        _telemetry.MapTelemetry(manager.Store, manager.Usages, facts, time, ct => OpenApiDocumentBuilder.WriteAsync(_control.Services, ct));
    }

    public bool AreSecretsLocked => _box.IsLocked;

    /// <exception cref="CliException">An address is already in use.</exception>
    public async Task StartAsync(CancellationToken ct)
    {
        using (ControlSocket.OwnerAndGroupOnly())
            await StartAsync(_control, $"{_settings.ApiListen}", "--api-listen", ct);
        ControlSocket.GiveToGroup(_settings.SocketPath);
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

    private static WebApplication Application(ILoggerFactory logs, Action<KestrelServerOptions> listen, Action<IServiceCollection> services)
    {
        // An empty builder: the others read appsettings.json from the working directory, watch that folder, and listen
        // on addresses from environment variables that may belong to another program.
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton(logs).AddRoutingCore();
        services(builder.Services);
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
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
        catch (IOException taken)
        {
            throw new CliException(ExitCode.Error, $"Cannot listen on {address}: {taken.Message}", $"Stop the process that uses the address, or choose another one with {flag}.");
        }
    }

    private void ListenControl(KestrelServerOptions kestrel, ClusterCertificateAuthority authority, TimeProvider time)
    {
        var certificate = new ServerCertificateProvider(authority, [.. OwnNames()], [.. OwnAddresses()], time);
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

    // The same page is also at the API's address, so another program on this port is no reason not to start.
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

    private IEnumerable<string> OwnNames() =>
        ["localhost", _settings.Name, Dns.GetHostName(), .. _settings.TlsSans.Prepend(_settings.Advertise).Where(name => !IPAddress.TryParse(name, out _)).Select(name => name.TrimEnd('.'))];

    private IEnumerable<IPAddress> OwnAddresses()
    {
        yield return IPAddress.Loopback;
        yield return IPAddress.IPv6Loopback;
        foreach (var name in _settings.TlsSans.Prepend(_settings.Advertise))
        {
            if (IPAddress.TryParse(name, out var address))
                yield return address;
        }

        if (HostIpOf(_settings.ApiListen) is not null)
            yield return _settings.ApiListen.Address;
    }

    private List<ServerListeningPort> ReservedPorts() =>
    [
        new(_settings.ApiListen.Port, "tcp", HostIpOf(_settings.ApiListen), "the control API"),
        .. _settings.UiListen is { } page ? [new ServerListeningPort(page.Port, "tcp", HostIpOf(page), "the web UI")] : Array.Empty<ServerListeningPort>(),
        new(_settings.TelemetryListen.Port, "tcp", HostIpOf(_settings.TelemetryListen), "telemetry"),
    ];

    private static string? HostIpOf(IPEndPoint endpoint) =>
        endpoint.Address.Equals(IPAddress.Any) || endpoint.Address.Equals(IPAddress.IPv6Any) ? null : endpoint.Address.ToString();
}

/// <summary>
/// Refuses requests for a DNS name that is not this server's. Whoever owns a name can point it to any address, and their page in a
/// visitor's browser could then read what is served there (DNS rebinding).
/// </summary>
/// <param name="names">The DNS names in the server's certificate.</param>
internal sealed class HostHeaderCheck(IReadOnlyList<string> names)
{
    public Task InvokeAsync(HttpContext http, RequestDelegate next)
    {
        var host = http.Request.Host.Host.TrimEnd('.');

        // Workers may join by any name: they know the manager by its CA, and prove themselves with a join token or a certificate.
        // Health checks of load balancers may name no host; browsers always do.
        return host.Length == 0 || IPAddress.TryParse(host, out _) || names.Contains(host, StringComparer.OrdinalIgnoreCase) || http.Request.Path.StartsWithSegments("/v1/link")
            ? next(http)
            : ProblemResponseMiddleware.WriteAsync(http, ApiProblemFactory.Misdirected(
                $"This server is not known by the name '{host}'. Use its IP address, or start it with --tls-san {host}.").Problem);
    }
}

/// <summary>Sends those who typed http:// on to https://, instead of closing their connection without a word.</summary>
internal static partial class HttpsRedirect
{
    private const byte TlsHandshake = 0x16;
    private const int LongestHead = 8 * 1024;

    /// <summary>As long as Kestrel gives a TLS handshake.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public static async Task InvokeAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        if (await IsTlsAsync(connection))
            await next(connection);
    }

    /// <returns>False if the client was answered, or has said nothing.</returns>
    private static async Task<bool> IsTlsAsync(ConnectionContext connection)
    {
        using var late = CancellationTokenSource.CreateLinkedTokenSource(connection.ConnectionClosed);
        late.CancelAfter(Timeout);
        var input = connection.Transport.Input;
        try
        {
            var read = await input.ReadAsync(late.Token);
            if (read.Buffer.IsEmpty || read.Buffer.FirstSpan[0] == TlsHandshake)
            {
                input.AdvanceTo(read.Buffer.Start);
                return true;
            }

            while (!read.IsCompleted && read.Buffer.Length < LongestHead && !Encoding.ASCII.GetString(read.Buffer).Contains("\r\n\r\n", StringComparison.Ordinal))
            {
                input.AdvanceTo(read.Buffer.Start, read.Buffer.End);
                read = await input.ReadAsync(late.Token);
            }

            var head = Encoding.ASCII.GetString(read.Buffer);
            input.AdvanceTo(read.Buffer.End);
            await connection.Transport.Output.WriteAsync(Encoding.ASCII.GetBytes(ResponseTo(head)), late.Token);
        }
        catch (OperationCanceledException) when (late.IsCancellationRequested)
        {
            connection.Abort();
        }
        catch (ConnectionResetException)
        {
            // Scanners and load balancers look whether the port is open, and leave.
        }

        return false;
    }

    private static string ResponseTo(string head) =>
        Request().Match(head) is { Success: true } request && Host().Match(head) is { Success: true } host
            ? $"HTTP/1.1 307 Temporary Redirect\r\nLocation: https://{host.Groups[1].Value}{request.Groups[1].Value}\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"
            : "HTTP/1.1 400 Bad Request\r\nContent-Length: 0\r\nConnection: close\r\n\r\n";

    [GeneratedRegex(@"\A[A-Z]+ (/[!-~]*) HTTP/1\.[01]\r\n", RegexOptions.CultureInvariant)]
    private static partial Regex Request();

    [GeneratedRegex(@"\r\nHost: *([A-Za-z0-9.:\[\]-]+) *\r\n", RegexOptions.CultureInvariant | RegexOptions.IgnoreCase)]
    private static partial Regex Host();
}

/// <summary>The manager's only access to the compose reader.</summary>
internal static class UploadedComposeReader
{
    public static ComposeReadOutcome Read(string stack, Bundle bundle)
    {
        var variables = BundleFileClassifier.Variables(bundle);
        if (variables.Problems.Count > 0)
            return Invalid(variables.Problems, bundle);
        var (whole, texts) = (bundle with { Variables = variables.Values }, new ParsedYamlCache());
        return ComposeReader.Read(stack, whole, texts) switch
        {
            ComposeReadResult.ValidStack accepted => new ComposeReadOutcome.ParsedCompose(
                accepted.Stack,
                [.. accepted.Warnings.Where(w => w.Severity is ProblemSeverity.Warning).Select(ComposeProblemFormatter.Plain)],
                [.. accepted.Warnings.Where(w => w.Severity is ProblemSeverity.Notice).Select(ComposeProblemFormatter.Plain)],
                whole.Variables,
                BundleFileClassifier.NamedFiles(accepted.Stack, whole, texts)),
            ComposeReadResult.ValidationFailure refused => Invalid(refused.Problems, bundle),
            var other => throw new InvalidOperationException($"Unexpected result of reading the compose files: {other}."),
        };
    }

    private static ComposeReadOutcome.Invalid Invalid(IReadOnlyList<ComposeProblem> problems, Bundle bundle) =>
        new([.. problems.Select(p => ComposeProblemFormatter.Write([p], bundle).TrimEnd())]);
}

/// <summary>Health checks of this server.</summary>
internal static class ServerSelfChecks
{
    /// <summary>A change needs a few pages in the store's log; with less free space than this, the next one may fail.</summary>
    private const long LeastFreeBytes = 1 << 20;

    public static IReadOnlyList<ServerSelfCheckResult> Of(Snapshot state, WorkerComponents worker, DataKeyCipher secrets, string dataDirectory) =>
    [
        new("data directory", DiskProblem(dataDirectory)),
        new("worker", state.Find(worker.Identity.Id) is { State: not NodeState.Unknown } ? null : "The worker has not connected to the manager yet. Wait a moment."),
        new("engine", worker.Engine.Problem),
        new("published ports", worker.Routes.Problem),
        new("secrets", secrets.IsLocked ? new SecretsLockedException().Message : null),
    ];

    private static string? DiskProblem(string dataDirectory)
    {
        var free = new DriveInfo(dataDirectory).AvailableFreeSpace;
        return free >= LeastFreeBytes
            ? null
            : $"The disk with {dataDirectory} has only {ByteSizeFormatter.Text(free)} free, so changes are rejected. Free some disk space. A restart is not needed.";
    }
}
