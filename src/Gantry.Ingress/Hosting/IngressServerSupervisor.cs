using System.Net;
using System.Runtime.InteropServices;
using Gantry.Host.Files;
using Microsoft.Extensions.Logging;

namespace Gantry.Ingress.Hosting;

/// <summary>
/// Holds the listening sockets and supervises the server process. If that process dies, connections queue until its
/// replacement accepts them, with or without a worker. On SIGHUP, starts the new binary and then drains the old
/// process.
/// </summary>
/// <param name="owner">The node's data folder. If it disappears, the node was removed and the ingress exits.</param>
public sealed partial class IngressServerSupervisor(
    IngressRuntimeFolder folder,
    string owner,
    IPEndPoint? http,
    IPEndPoint? https,
    TimeProvider time,
    ILogger<IngressServerSupervisor> log
) : IDisposable
{
    private const int Backlog = 4096;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    /// <summary>
    /// A process that exits within this time is restarted with a delay, since it would probably exit again.
    /// </summary>
    private static readonly TimeSpan MinStableUptime = TimeSpan.FromSeconds(1);

    /// <summary>The restart delay is short enough that the new process still responds within a second.</summary>
    private static readonly TimeSpan EarlyExitDelay = TimeSpan.FromMilliseconds(250);

    private readonly List<Listener> _listeners =
    [
        .. new[] { (http, "--http"), (https, "--https") }
            .Where(l => l.Item1 is not null)
            .Select(l => new Listener(l.Item1!, l.Item2)),
    ];
    private readonly List<IngressServerProcess> _leaving = [];
    private readonly SemaphoreSlim _wake = new(0);
    private volatile bool _isReplacing;

    /// <returns>Completes when shutdown is requested or the node is removed.</returns>
    public async Task RunAsync(CancellationToken ct)
    {
        using var held = new FileStream(folder.Lock, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        await File.WriteAllTextAsync(folder.ProcessId, $"{Environment.ProcessId}", CancellationToken.None);
        using var replace = PosixSignalRegistration.Create(PosixSignal.SIGHUP, signal =>
        {
            signal.Cancel = true;
            _isReplacing = true;
            _wake.Release();
        });

        IngressServerProcess? current = null;
        while (!ct.IsCancellationRequested && Directory.Exists(owner))
        {
            var isChanged = Listen();
            if (current is { HasExited: true } exited)
            {
                LogDied(exited.Id, exited.ExitCode);
                exited.Dispose();
                current = null;
                if (exited.Age < MinStableUptime)
                    await WaitAsync(EarlyExitDelay, ct);
            }

            if (current is null || isChanged || _isReplacing)
            {
                _isReplacing = false;
                current = await ReplaceAsync(current, ct);
            }

            _leaving.RemoveAll(p => p.IsGone());
            await WaitAsync(CheckInterval, ct);
        }

        await EndAsync(current);
    }

    public void Dispose() => _wake.Dispose();

    /// <returns>Whether the listening addresses have changed.</returns>
    private bool Listen()
    {
        var yielded = File.Exists(folder.Yielded) ? File.ReadAllLines(folder.Yielded) : [];
        var isChanged = false;
        foreach (var listener in _listeners)
            isChanged |= yielded.Contains($"{listener.Address.Port}")
                ? listener.TryClose()
                : listener.Socket is null && listener.TryListen(Backlog);
        var unavailable = string.Concat(_listeners.Where(l => l.Socket is null).Select(l => $"{l.Address}\n"));
        if (!File.Exists(folder.Unavailable) || File.ReadAllText(folder.Unavailable) != unavailable)
            File.WriteAllText(folder.Unavailable, unavailable);
        return isChanged;
    }

    private async Task<IngressServerProcess?> ReplaceAsync(IngressServerProcess? current, CancellationToken ct)
    {
        var next = IngressServerProcess.Start(folder, owner, _listeners, () => _wake.Release(), time);
        if (await next.IsReadyAsync(ct))
        {
            if (current is not null)
            {
                current.Finish();
                _leaving.Add(current);
            }

            return next;
        }

        // Keep the old process: a new binary that fails to start must not cause an outage.
        LogNotReady(next.Id);
        next.Kill();
        next.Dispose();
        return current;
    }

    private async Task EndAsync(IngressServerProcess? current)
    {
        foreach (var listener in _listeners)
            listener.Socket?.Dispose();
        current?.Finish();
        foreach (var process in _leaving.Concat(current is null ? [] : [current]))
        {
            await process.WaitForRemovalAsync();
            process.Dispose();
        }

        try
        {
            // The folder contains private keys.
            Directory.Delete(folder.Path, recursive: true);
        }
        catch (IOException)
        {
            // A worker is writing to the folder to start the next supervisor.
        }
    }

    private async Task WaitAsync(TimeSpan maxDuration, CancellationToken ct)
    {
        using var timeoutCts = new CancellationTokenSource(maxDuration, time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, timeoutCts.Token);
        await _wake.WaitAsync(linkedCts.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    [LoggerMessage(LogLevel.Warning, "Ingress process {Id} exited with code {ExitCode}; starting a new one")]
    private partial void LogDied(int id, int exitCode);

    [LoggerMessage(LogLevel.Error, "Ingress process {Id} did not become ready")]
    private partial void LogNotReady(int id);
}
