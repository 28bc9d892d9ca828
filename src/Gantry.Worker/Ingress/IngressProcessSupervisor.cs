using System.Diagnostics;
using System.Net;
using System.Runtime.InteropServices;
using Gantry.Host.Files;
using Gantry.Model.Ingress;
using Gantry.Model.Threading;
using Gantry.Wire;
using Gantry.Worker.Networking;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gantry.Worker.Ingress;

/// <summary>
/// Runs the ingress of this node beside the worker, gives it each new configuration, and ends it when no service needs
/// it. It outlives the worker, and the next worker finds it again.
/// </summary>
/// <param name="owner">The node's data folder.</param>
internal sealed partial class IngressProcessSupervisor(
    IngressListenerSettings settings,
    IngressRuntimeFolder folder,
    string owner,
    IngressSecretResolver secrets,
    TimeProvider time,
    ILogger<IngressProcessSupervisor> log
) : BackgroundService
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    /// <summary>One timeout may only mean that this process was frozen itself.</summary>
    private const int FrozenAfterTimeouts = 2;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    /// <summary>The retry interval while the ingress is starting.</summary>
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// An ingress that accepts no configuration for this long is broken, and must not hold up every update in the
    /// cluster.
    /// </summary>
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(5);

    /// <summary>An ingress that fails for this long is reported. A start on a busy machine takes several seconds.</summary>
    private static readonly TimeSpan ReportAfter = TimeSpan.FromSeconds(20);

    private static readonly string Program = IngressStatus.GetProgramIdentity(Environment.ProcessPath ?? "");

    private readonly SemaphoreSlim _changed = new(0);
    private readonly IngressControlClient _control = new(folder);
    private readonly Lock _lock = new();
    private readonly ChangeSignal _applied = new();

    // Null until a manager sends a configuration; a running ingress is left unchanged until then.
    private volatile IngressConfig? _desired;
    private (long Version, long Since)? _pending;
    private volatile string? _sentHash;
    private string? _savedHash;
    private long? _failingSince;
    private int? _reported;
    private int? _ending;
    private Process? _supervisor;
    private string? _missing;

    /// <summary>Returns the backends of a service that get requests from this node. It is asked every second.</summary>
    public Func<IngressBackendService, IReadOnlyList<string>> SelectBackends { get; init; } =
        service => service.Backends;

    /// <summary>Why requests do not reach the ingress, for display; null if they do, or if it is not needed.</summary>
    public string? Problem { get; private set; }

    /// <summary>The traffic that the ingress has served since its process started.</summary>
    public IReadOnlyList<ServiceIngressTraffic> Traffic { get; private set; } = [];

    /// <summary>Completes when <see cref="GetAppliedVersion"/> may have grown.</summary>
    public Task AppliedChange => _applied.Next;

    /// <param name="version">The version of the assignments that contained the configuration.</param>
    public void Follow(IngressConfig config, long version)
    {
        lock (_lock)
        {
            _desired = config;
            if (settings.IsOn)
                _pending = _pending is var (earlier, since)
                    ? (Math.Min(earlier, version), since)
                    : (version, time.GetTimestamp());
        }

        _changed.Release();
    }

    /// <summary>
    /// Uses a saved configuration, unless a manager has sent one. An ingress that still runs keeps its own, which has keys
    /// that this process may lack.
    /// </summary>
    public void Restore(IngressConfig saved)
    {
        if (Directory.Exists(folder.Path) && folder.IsKept)
            return;
        lock (_lock)
            _desired ??= saved;
        _changed.Release();
    }

    /// <summary>Asks the ingress of a node that no longer runs to exit. Does nothing if there is none.</summary>
    public static void Terminate(IngressRuntimeFolder folder)
    {
        if (folder.Keeper is { } supervisorPid)
            _ = Signal(supervisorPid, SigTerm);
    }

    /// <returns>The newest version of the assignments, up to the given one, whose routes the ingress has too.</returns>
    public long GetAppliedVersion(long version)
    {
        lock (_lock)
            return _pending is var (first, since) && time.GetElapsedTime(since) < MaxDelay
                ? Math.Min(version, first - 1)
                : version;
    }

    /// <summary>Queries the ingress process for its current backends.</summary>
    /// <returns>No services and no problem if this node needs no ingress.</returns>
    public async Task<(IReadOnlyList<IngressBackendService> Services, string? Problem)> ReadAsync(CancellationToken ct)
    {
        if (!settings.IsOn || _desired is not { Services.Count: > 0 } desired)
            return ([], null);
        return await _control.TryStatusAsync(ct) switch
        {
            null => ([], "The ingress does not respond. The log of the worker says why."),
            { Config: var hash } when hash != _sentHash => ([], "The ingress has not applied its current routes."),
            _ => (SelectServices(desired), Problem),
        };
    }

    /// <inheritdoc cref="NodeCommand.ReadBackendTraffic"/>
    public async Task<IReadOnlyList<BackendTraffic>> ReadBackendsAsync(
        IReadOnlyList<string> addresses,
        CancellationToken ct
    ) =>
        settings.IsOn && await _control.TryReadBackendsAsync(ct) is { Backends: { } backends }
            ? [.. backends.Where(backend => addresses.Contains(backend.Address))]
            : [];

    /// <returns>False while the ingress runs another binary than this worker.</returns>
    public async Task<bool> IsCurrentAsync(CancellationToken ct) =>
        await _control.TryStatusAsync(ct) is not { } status || status.Program == Program;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            var desired = _desired;
            var isDone = desired is null || await ReconcileAsync(desired, stoppingToken);
            if (isDone || desired?.Services.Count == 0)
                Acknowledge(desired);

            // A supervisor that is still starting has no lock yet, and must be ended once it has.
            var isUnused =
                isDone && desired is not { Services.Count: > 0 } && _supervisor is null or { HasExited: true };
            if (isUnused)
                await _changed.WaitAsync(stoppingToken);
            else
                await WaitAsync(isDone ? CheckInterval : RetryInterval, stoppingToken);
        }
    }

    private void Acknowledge(IngressConfig? applied)
    {
        lock (_lock)
        {
            if (_pending is null || !ReferenceEquals(applied, _desired))
                return;
            _pending = null;
        }

        _applied.Raise();
    }

    /// <summary>
    /// Waits for a change, including the exit of the supervisor process. Otherwise requests would be refused for up to
    /// a second longer.
    /// </summary>
    private async Task WaitAsync(TimeSpan maxDuration, CancellationToken ct)
    {
        using var timeoutCts = new CancellationTokenSource(maxDuration, time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, timeoutCts.Token);
        var changed = _changed.WaitAsync(linkedCts.Token);
        var ended = _supervisor is { HasExited: false } running ? running.WaitForExitAsync(linkedCts.Token) : changed;
        await Task.WhenAny(changed, ended);
        await linkedCts.CancelAsync();
        await Task.WhenAll(changed, ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public override void Dispose()
    {
        _supervisor?.Dispose();
        _control.Dispose();
        _changed.Dispose();
        base.Dispose();
    }

    /// <returns>Whether the ingress is in the desired state, or cannot reach it until something else changes.</returns>
    private async Task<bool> ReconcileAsync(IngressConfig desired, CancellationToken ct)
    {
        if (!settings.IsOn || desired.Services.Count == 0)
        {
            (Problem, Traffic, _failingSince) = (null, [], null);
            return Terminate();
        }

        var (config, missing) = await secrets.CompleteAsync(AddLocalSettings(desired), ct);
        if (missing is not null && missing != _missing)
            LogMissing(missing);
        _missing = missing;
        Yield(desired);
        var isRunning = await TryConfigureAsync(JsonWithoutDefaults.WriteBytes(config), ct);
        _failingSince = isRunning ? null : _failingSince ?? time.GetTimestamp();
        Problem =
            _failingSince is { } since && time.GetElapsedTime(since) > ReportAfter
                ? "The ingress does not respond, or does not accept its routes. See the log of the node."
                : await FindProblemAsync(desired, ct);
        return isRunning;
    }

    private IngressConfig AddLocalSettings(IngressConfig desired) =>
        desired with
        {
            Services = SelectServices(desired),
            HttpsPort = FindPublisher(settings.Https, desired) is null ? settings.Https?.Port ?? 0 : 0,
            TrustedProxies = settings.TrustedProxies,
            ProxyProtocolPeers = settings.ProxyProtocolPeers is [] ? null : settings.ProxyProtocolPeers,
            Limits = settings.Limits,
        };

    private List<IngressBackendService> SelectServices(IngressConfig desired) =>
        [.. desired.Services.Select(service => service with { Backends = SelectBackends(service), Fallbacks = null })];

    // Services that publish a port themselves, such as another proxy, go first: they were written for it.
    private void Yield(IngressConfig desired)
    {
        Directory.CreateDirectory(folder.Path, OwnerOnly);
        var ports = string.Join(
            '\n',
            new[] { settings.Http, settings.Https }
                .Where(a => FindPublisher(a, desired) is not null)
                .Select(a => a!.Port)
        );
        if (!File.Exists(folder.Yielded) || File.ReadAllText(folder.Yielded) != ports)
            File.WriteAllText(folder.Yielded, ports);
    }

    private static string? FindPublisher(IPEndPoint? address, IngressConfig desired) =>
        desired.PublishedPorts.FirstOrDefault(p => p.Port == address?.Port)?.Service;

    /// <returns>Whether the ingress runs this program with this configuration.</returns>
    private async Task<bool> TryConfigureAsync(byte[] desired, CancellationToken ct)
    {
        if (await _control.TryStatusAsync(ct) is not { } status)
        {
            Revive(desired);
            return false;
        }

        FindSupervisor();
        if (!File.Exists(folder.Addresses) || await File.ReadAllTextAsync(folder.Addresses, ct) != $"{settings}")
        {
            // This worker was started with different listen addresses than the previous one.
            _ = Terminate();
            return false;
        }

        if (status.Config != (_sentHash = IngressStatus.ComputeHash(desired)))
            status = await _control.TryApplyAsync(desired, ct) ?? status;
        if (status.Config == _sentHash && _savedHash != _sentHash)
            Save(desired);
        Traffic = status.Traffic;
        UpdateProgram(status);
        return status.Config == _sentHash;
    }

    private void Revive(byte[] config)
    {
        if (_supervisor is null or { HasExited: true } && !folder.IsKept)
        {
            Start(config);
        }
        else if (_control.Timeouts >= FrozenAfterTimeouts && folder is { Proxy: { } proxy, Keeper: { } supervisorPid })
        {
            // The supervisor keeps the sockets, and starts the next proxy. It may have been stopped together with this one.
            LogFrozen(proxy);
            _ = Signal(proxy, SigKill);
            _ = Signal(supervisorPid, SigCont);
        }
    }

    /// <summary>Saves the configuration for the next proxy process, which may start while no worker runs.</summary>
    private void Save(byte[] config)
    {
        DurableFile.Write(folder.Config, config);
        _savedHash = IngressStatus.ComputeHash(config);
    }

    private void UpdateProgram(IngressStatus status)
    {
        // After a failed upgrade, the link leads to a deleted binary, even if the ingress never ran it.
        if (new FileInfo(folder.Program).LinkTarget != Environment.ProcessPath)
            IngressRuntimeFolder.ReplaceLink(folder.Program, Environment.ProcessPath ?? "");
        if (status.Program != Program && folder.Keeper is { } supervisorPid && _reported != supervisorPid)
        {
            // Try only once for each supervisor process. If the new binary fails to start, the old one keeps running.
            _reported = supervisorPid;
            LogReplaced();
            _ = Signal(supervisorPid, SigHup);
        }
    }

    /// <summary>Finds the supervisor process, which a previous worker may have started.</summary>
    private void FindSupervisor()
    {
        if (_supervisor is { HasExited: false } || folder.Keeper is not { } running)
            return;
        _supervisor?.Dispose();
        _supervisor = null;
        try
        {
            _supervisor = Process.GetProcessById(running);
        }
        catch (ArgumentException)
        {
            // The process has just exited.
        }
    }

    private void Start(byte[] config)
    {
        // The previous supervisor process removed the folder.
        Directory.CreateDirectory(folder.Path, OwnerOnly);
        IngressRuntimeFolder.ReplaceLink(folder.Program, Environment.ProcessPath ?? "");
        File.WriteAllText(folder.Addresses, $"{settings}");

        // Without it, the ingress would answer 404 until its first update.
        Save(config);
        List<string> arguments = ["ingress", "keep", "--folder", folder.Path, "--owner", owner];
        foreach (var (option, address) in settings.Options)
            arguments.AddRange([option, address]);
        _supervisor?.Dispose();

        // Do not inherit the worker's streams: their reader would block until the ingress exits too.
        _supervisor = Process.Start(
            new ProcessStartInfo(folder.Program, arguments)
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        );
        LogStarted(_supervisor?.Id ?? 0);
    }

    /// <returns>Whether the ingress has ended.</returns>
    private bool Terminate()
    {
        if (!Directory.Exists(folder.Path) || folder.Keeper is not { } supervisorPid)
            return true;

        // Send the signal only once. A second signal would kill the process before it has removed its files.
        if (_ending != supervisorPid)
            _ = Signal(supervisorPid, SigTerm);
        _ending = supervisorPid;
        return false;
    }

    private async Task<string?> FindProblemAsync(IngressConfig desired, CancellationToken ct)
    {
        var unavailable = File.Exists(folder.Unavailable)
            ? (await File.ReadAllLinesAsync(folder.Unavailable, ct)).Select(IPEndPoint.Parse).ToList()
            : [];
        if (unavailable.Count == 0)
            return null;
        var listening = await ListeningPorts.ReadAsync(ct);
        var problem = string.Join(
            ' ',
            unavailable.Select(address =>
                FindPublisher(address, desired) is { } service
                    ? $"Port {address.Port} is published by service {service}, so the ingress does not use it."
                    : $"The ingress cannot listen on {address}: it is in use by {listening.FindHolder(address.Address, address.Port, PortProtocol.Tcp, [])?.Format() ?? "another process"}."
            )
        );
        if (problem != Problem)
            LogUnavailable(problem);
        return problem;
    }

    private const int SigHup = 1;
    private const int SigKill = 9;
    private const int SigTerm = 15;
    private const int SigCont = 18;

    [DllImport("libc", EntryPoint = "kill")]
    private static extern int Signal(int process, int signal);

    [LoggerMessage(LogLevel.Information, "Started the ingress (process {Id})")]
    private partial void LogStarted(int id);

    [LoggerMessage(
        LogLevel.Information,
        "The ingress runs a different version of Gantry; replacing it without closing open connections"
    )]
    private partial void LogReplaced();

    [LoggerMessage(LogLevel.Warning, "The ingress (process {Id}) does not respond; restarting it")]
    private partial void LogFrozen(int id);

    [LoggerMessage(LogLevel.Warning, "{Reason}")]
    private partial void LogMissing(string reason);

    [LoggerMessage(LogLevel.Error, "{Problem}")]
    private partial void LogUnavailable(string problem);
}

/// <summary>Where the ingress of this node listens.</summary>
/// <param name="Http">The HTTP listen address, or null to disable HTTP.</param>
/// <param name="Https">The HTTPS listen address, or null to disable HTTPS.</param>
internal sealed record IngressListenerSettings(IPEndPoint? Http, IPEndPoint? Https)
{
    /// <summary>The address ranges of trusted proxies, in CIDR notation.</summary>
    public IReadOnlyList<string> TrustedProxies { get; init; } = [];

    /// <inheritdoc cref="IngressConfig.ProxyProtocolPeers"/>
    public IReadOnlyList<string> ProxyProtocolPeers { get; init; } = [];

    public IngressLimits Limits { get; init; } = IngressLimits.Default;

    public bool IsOn => Http is not null || Https is not null;

    public override string ToString() => string.Join(' ', Options);

    public IEnumerable<(string Option, string Address)> Options =>
        new[] { ("--http", Http), ("--https", Https) }
            .Where(o => o.Item2 is not null)
            .Select(o => (o.Item1, $"{o.Item2}"));
}
