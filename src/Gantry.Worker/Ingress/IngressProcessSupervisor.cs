using System.Diagnostics;
using System.Net;
using System.Runtime.InteropServices;
using Gantry.Model.Ingress;
using Gantry.Model.Wire;
using Gantry.Worker.Networking;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gantry.Worker.Ingress;

/// <summary>
/// Runs the ingress of this node beside the worker, gives it each new configuration, and ends it when no service needs it.
/// It outlives the worker, and the next worker finds it again.
/// </summary>
/// <param name="owner">The node's data folder.</param>
internal sealed partial class IngressProcessSupervisor(IngressListenerSettings settings, IngressRuntimeFolder folder, string owner, IngressSecretResolver secrets, TimeProvider time, ILogger<IngressProcessSupervisor> log) : BackgroundService
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    /// <summary>While it starts.</summary>
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>An ingress that takes no configuration for so long is broken, and must not hold up every update in the cluster.</summary>
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(5);

    private static readonly string Program = IngressStatus.GetProgramIdentity(Environment.ProcessPath ?? "");

    private readonly SemaphoreSlim _changed = new(0);
    private readonly IngressControlClient _control = new(folder);
    private readonly Lock _lock = new();
    private readonly ChangeSignal _applied = new();

    // Null until a manager sends a configuration; a running ingress is left unchanged until then.
    private volatile IngressConfig? _wanted;
    private (long Version, long Since)? _pending;
    private volatile string? _sentHash;
    private int? _told;
    private int? _ending;
    private Process? _keeper;
    private string? _missing;

    /// <summary>Why requests do not reach it, for display; null if they do, or if it is not needed.</summary>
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
            _wanted = config;
            if (settings.IsOn)
                _pending = _pending is var (earlier, since) ? (Math.Min(earlier, version), since) : (version, time.GetTimestamp());
        }

        _changed.Release();
    }

    /// <returns>The newest version of the assignments, up to the given one, whose routes the ingress has too.</returns>
    public long GetAppliedVersion(long version)
    {
        lock (_lock)
            return _pending is var (first, since) && time.GetElapsedTime(since) < MaxDelay ? Math.Min(version, first - 1) : version;
    }

    /// <summary>Queries the ingress process for its current backends.</summary>
    /// <returns>No services and no problem if this node needs no ingress.</returns>
    public async Task<(IReadOnlyList<IngressBackendService> Services, string? Problem)> ReadAsync(CancellationToken ct)
    {
        if (!settings.IsOn || _wanted is not { Services.Count: > 0 } wanted)
            return ([], null);
        return await _control.TryStatusAsync(ct) switch
        {
            null => ([], "The ingress does not respond. The log of the worker says why."),
            { Config: var hash } when hash != _sentHash => ([], "The ingress has not applied its current routes."),
            _ => (wanted.Services, Problem),
        };
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            var wanted = _wanted;
            var isDone = wanted is null || await IsAsync(wanted, stoppingToken);
            if (isDone || wanted?.Services.Count == 0)
                Acknowledge(wanted);
            await WaitAsync(isDone ? CheckInterval : RetryInterval, stoppingToken);
        }
    }

    private void Acknowledge(IngressConfig? applied)
    {
        lock (_lock)
        {
            if (_pending is null || !ReferenceEquals(applied, _wanted))
                return;
            _pending = null;
        }

        _applied.Raise();
    }

    /// <summary>
    /// Waits for a change, including the exit of the supervisor process. Otherwise requests would be refused for up to
    /// a second longer.
    /// </summary>
    private async Task WaitAsync(TimeSpan longest, CancellationToken ct)
    {
        using var due = new CancellationTokenSource(longest, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, due.Token);
        var changed = _changed.WaitAsync(either.Token);
        var ended = _keeper is { HasExited: false } running ? running.WaitForExitAsync(either.Token) : changed;
        await Task.WhenAny(changed, ended);
        await either.CancelAsync();
        await Task.WhenAll(changed, ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public override void Dispose()
    {
        _keeper?.Dispose();
        _control.Dispose();
        _changed.Dispose();
        base.Dispose();
    }

    /// <returns>Whether the ingress is in the desired state, or cannot reach it until something else changes.</returns>
    private async Task<bool> IsAsync(IngressConfig wanted, CancellationToken ct)
    {
        if (!settings.IsOn || wanted.Services.Count == 0)
        {
            (Problem, Traffic) = (null, []);
            return IsEnded();
        }

        var httpsPort = FindPublisher(settings.Https, wanted) is null ? settings.Https?.Port ?? 0 : 0;
        var (config, missing) = await secrets.CompleteAsync(wanted with { HttpsPort = httpsPort, TrustedProxies = settings.TrustedProxies, Limits = settings.Limits }, ct);
        if (missing is not null && missing != _missing)
            LogMissing(missing);
        _missing = missing;
        Yield(wanted);
        var isRunning = await IsRunningAsync(JsonWithoutDefaults.WriteBytes(config), ct);
        Problem = await FindProblemAsync(wanted, ct);
        return isRunning;
    }

    // Services that publish a port themselves, such as another proxy, go first: they were written for it.
    private void Yield(IngressConfig wanted)
    {
        Directory.CreateDirectory(folder.Path, OwnerOnly);
        var ports = string.Join('\n', new[] { settings.Http, settings.Https }.Where(a => FindPublisher(a, wanted) is not null).Select(a => a!.Port));
        if (!File.Exists(folder.Yielded) || File.ReadAllText(folder.Yielded) != ports)
            File.WriteAllText(folder.Yielded, ports);
    }

    private static string? FindPublisher(IPEndPoint? address, IngressConfig wanted) => wanted.PublishedPorts.FirstOrDefault(p => p.Port == address?.Port)?.Service;

    /// <returns>Whether it runs this program with this configuration.</returns>
    private async Task<bool> IsRunningAsync(byte[] wanted, CancellationToken ct)
    {
        if (await _control.TryStatusAsync(ct) is not { } status)
        {
            if (_keeper is null or { HasExited: true } && !folder.IsKept)
                Start();
            return false;
        }

        FindKeeper();
        if (!File.Exists(folder.Addresses) || await File.ReadAllTextAsync(folder.Addresses, ct) != $"{settings}")
        {
            // This worker was started with different listen addresses than the previous one.
            _ = IsEnded();
            return false;
        }

        if (status.Config != (_sentHash = IngressStatus.ComputeHash(wanted)))
            status = await _control.TryApplyAsync(wanted, ct) ?? status;
        Traffic = status.Traffic;
        if (status.Program != Program && folder.Keeper is { } keeper && _told != keeper)
        {
            // Once per supervisor process: if the new binary fails to start, the old one keeps running.
            _told = keeper;
            LogReplaced();
            IngressRuntimeFolder.ReplaceLink(folder.Program, Environment.ProcessPath ?? "");
            _ = Signal(keeper, Hangup);
        }

        return status.Config == _sentHash;
    }

    /// <summary>Finds the supervisor process, which a previous worker may have started.</summary>
    private void FindKeeper()
    {
        if (_keeper is { HasExited: false } || folder.Keeper is not { } running)
            return;
        _keeper?.Dispose();
        _keeper = null;
        try
        {
            _keeper = Process.GetProcessById(running);
        }
        catch (ArgumentException)
        {
            // It has just ended.
        }
    }

    private void Start()
    {
        // The previous supervisor process removed the folder.
        Directory.CreateDirectory(folder.Path, OwnerOnly);
        IngressRuntimeFolder.ReplaceLink(folder.Program, Environment.ProcessPath ?? "");
        File.WriteAllText(folder.Addresses, $"{settings}");
        List<string> arguments = ["ingress", "keep", "--folder", folder.Path, "--owner", owner];
        foreach (var (option, address) in settings.Options)
            arguments.AddRange([option, address]);
        _keeper?.Dispose();

        // Do not inherit the worker's streams: their reader would block until the ingress exits too.
        _keeper = Process.Start(new ProcessStartInfo(folder.Program, arguments) { RedirectStandardInput = true, RedirectStandardOutput = true, RedirectStandardError = true });
        LogStarted(_keeper?.Id ?? 0);
    }

    private bool IsEnded()
    {
        if (!Directory.Exists(folder.Path) || folder.Keeper is not { } keeper)
            return true;

        // Once: a second signal would kill it before it has removed its files.
        if (_ending != keeper)
            _ = Signal(keeper, Terminate);
        _ending = keeper;
        return false;
    }

    private async Task<string?> FindProblemAsync(IngressConfig wanted, CancellationToken ct)
    {
        var unavailable = File.Exists(folder.Unavailable) ? (await File.ReadAllLinesAsync(folder.Unavailable, ct)).Select(IPEndPoint.Parse).ToList() : [];
        if (unavailable.Count == 0)
            return null;
        var listening = await ListeningPorts.ReadAsync(ct);
        var problem = string.Join(' ', unavailable.Select(address => FindPublisher(address, wanted) is { } service
            ? $"Port {address.Port} is published by service {service}, so the ingress does not use it."
            : $"The ingress cannot listen on {address}: it is in use by {listening.FindHolder(address.Address, address.Port, PortProtocol.Tcp, []) ?? "another process"}."));
        if (problem != Problem)
            LogUnavailable(problem);
        return problem;
    }

    private const int Hangup = 1;
    private const int Terminate = 15;

    [DllImport("libc", EntryPoint = "kill")]
    private static extern int Signal(int process, int signal);

    [LoggerMessage(LogLevel.Information, "Started the ingress (process {Id})")]
    private partial void LogStarted(int id);

    [LoggerMessage(LogLevel.Information, "The ingress runs a different version of Gantry; replacing it without closing open connections")]
    private partial void LogReplaced();

    [LoggerMessage(LogLevel.Warning, "{Reason}")]
    private partial void LogMissing(string reason);

    [LoggerMessage(LogLevel.Error, "{Problem}")]
    private partial void LogUnavailable(string problem);
}

/// <summary>Where the ingress of this node listens.</summary>
/// <param name="Http">Null: not at all.</param>
/// <param name="Https">Null: not at all.</param>
internal sealed record IngressListenerSettings(IPEndPoint? Http, IPEndPoint? Https)
{
    /// <summary>CIDR.</summary>
    public IReadOnlyList<string> TrustedProxies { get; init; } = [];

    public IngressLimits Limits { get; init; } = IngressLimits.Default;

    public bool IsOn => Http is not null || Https is not null;

    public override string ToString() => string.Join(' ', Options);

    public IEnumerable<(string Option, string Address)> Options =>
        new[] { ("--http", Http), ("--https", Https) }.Where(o => o.Item2 is not null).Select(o => (o.Item1, $"{o.Item2}"));
}
