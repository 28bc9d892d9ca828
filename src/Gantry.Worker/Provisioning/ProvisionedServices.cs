using System.Text.Json;
using Gantry.Model.NodeOperations;
using Gantry.Model.Threading;
using Gantry.Worker.Networking;
using Gantry.Worker.Provisioning.HostServices;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gantry.Worker.Provisioning;

/// <summary>Owns the NFS server and K3s of this node, and keeps them running. That needs no manager.</summary>
internal sealed partial class ProvisionedServices : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(3);

    private readonly SemaphoreSlim _nfsLock = new(1, 1);
    private readonly SemaphoreSlim _k3sLock = new(1, 1);
    private readonly ChangeSignal _changed = new();
    private readonly NfsServer _nfs;
    private readonly K3sNode _k3s;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private string? _lastProblem;

    /// <inheritdoc cref="NfsServer" path="/param[@name='getNodeAddresses']"/>
    public ProvisionedServices(
        ProvisioningSettings settings,
        string meshInterface,
        Func<IEnumerable<string>?> getNodeAddresses,
        TimeProvider time,
        ILogger<ProvisionedServices> log
    )
    {
        IHostServiceManager services = HostProgram.HasSystemd
            ? new SystemdServiceManager()
            : new DetachedProcessManager(settings.StateFolder, time);
        _nfs = new NfsServer(settings, services, getNodeAddresses, time);
        _k3s = new K3sNode(settings, services, meshInterface, time);
        (_time, _log) = (time, log);
    }

    public Task<T> UseNfsAsync<T>(Func<NfsServer, Task<T>> use, CancellationToken ct) =>
        RunLockedAsync(_nfsLock, () => use(_nfs), ct);

    public Task<T> UseK3sAsync<T>(Func<K3sNode, Task<T>> use, CancellationToken ct) =>
        RunLockedAsync(_k3sLock, () => use(_k3s), ct);

    /// <summary>Stops what is provisioned, for a worker that is uninstalled. All data stays.</summary>
    public async Task StopAllAsync(CancellationToken ct)
    {
        if (_nfs.IsProvisioned)
            await _nfs.StopAsync(ct);
        if (_k3s.IsProvisioned)
            await _k3s.StopAsync(ct);
    }

    public override void Dispose()
    {
        _nfsLock.Dispose();
        _k3sLock.Dispose();
        base.Dispose();
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (true)
        {
            var changed = _changed.Next;
            var hasNfs = await TryReconcileAsync(
                _nfsLock,
                _nfs.ReconcileAsync,
                () => _nfs.IsProvisioned,
                stoppingToken
            );
            var hasK3s = await TryReconcileAsync(
                _k3sLock,
                _k3s.ReconcileAsync,
                () => _k3s.IsProvisioned,
                stoppingToken
            );
            await (hasNfs || hasK3s ? Task.Delay(Interval, _time, stoppingToken) : changed.WaitAsync(stoppingToken));
        }
    }

    private async Task<T> RunLockedAsync<T>(SemaphoreSlim mutex, Func<Task<T>> run, CancellationToken ct)
    {
        await mutex.WaitAsync(ct);
        try
        {
            return await run();
        }
        finally
        {
            mutex.Release();
            _changed.Raise();
        }
    }

    /// <returns>Whether to check again soon.</returns>
    private async Task<bool> TryReconcileAsync(
        SemaphoreSlim mutex,
        Func<CancellationToken, Task> reconcile,
        Func<bool> isProvisioned,
        CancellationToken ct
    )
    {
        // An operation on one of the two may take minutes, and must not delay the other.
        if (!await mutex.WaitAsync(TimeSpan.Zero, ct))
            return true;

        try
        {
            await reconcile(ct);
            return isProvisioned();
        }
        catch (Exception ex) when (ex is NodeOperationException or NetworkingException or IOException or JsonException)
        {
            if (ex.Message != _lastProblem)
                LogFailed(_lastProblem = ex.Message);
            return true;
        }
        finally
        {
            mutex.Release();
        }
    }

    [LoggerMessage(LogLevel.Warning, "Could not start a provisioned service, retrying: {Reason}")]
    private partial void LogFailed(string reason);
}
