using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Gantry.Model.Ingress;
using Microsoft.Extensions.Logging;

namespace Gantry.Ingress.Hosting;

/// <summary>
/// Holds the listening sockets and keeps a process that answers on them. If that process dies, connections wait until the next
/// one takes them, with or without a worker. Being told of a new program (SIGHUP), it starts that one first and then lets the old one finish.
/// </summary>
/// <param name="owner">The data folder of the node: when it is gone, so is the node, and the ingress ends.</param>
public sealed partial class IngressServerSupervisor(IngressRuntimeFolder folder, string owner, IPEndPoint? http, IPEndPoint? https, TimeProvider time, ILogger<IngressServerSupervisor> log)
    : IDisposable
{
    private const int Backlog = 4096;

    private static readonly TimeSpan CheckPeriod = TimeSpan.FromSeconds(1);

    /// <summary>A process that ends sooner is not replaced at once: it would end again.</summary>
    private static readonly TimeSpan ProvenAfter = TimeSpan.FromSeconds(1);

    /// <summary>Short enough that its replacement still answers within a second.</summary>
    private static readonly TimeSpan EarlyExitPause = TimeSpan.FromMilliseconds(250);

    private readonly List<Listener> _listeners = [.. new[] { (http, "--http"), (https, "--https") }.Where(l => l.Item1 is not null).Select(l => new Listener(l.Item1!, l.Item2))];
    private readonly List<IngressServerProcess> _leaving = [];
    private readonly SemaphoreSlim _wake = new(0);
    private volatile bool _isReplacing;

    /// <returns>When it was told to end, or the node is gone.</returns>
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
            if (current is { HasExited: true } died)
            {
                LogDied(died.Id, died.ExitCode);
                died.Dispose();
                current = null;
                if (died.Age < ProvenAfter)
                    await WaitAsync(EarlyExitPause, ct);
            }

            if (current is null || isChanged || _isReplacing)
            {
                _isReplacing = false;
                current = await ReplaceAsync(current, ct);
            }

            _leaving.RemoveAll(p => p.IsGone());
            await WaitAsync(CheckPeriod, ct);
        }

        await EndAsync(current);
    }

    public void Dispose() => _wake.Dispose();

    /// <returns>Whether the addresses on which it listens have changed.</returns>
    private bool Listen()
    {
        var yielded = File.Exists(folder.Yielded) ? File.ReadAllLines(folder.Yielded) : [];
        var isChanged = false;
        foreach (var listener in _listeners)
            isChanged |= yielded.Contains($"{listener.Address.Port}") ? listener.TryClose() : listener.Socket is null && listener.TryListen(Backlog);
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

        // The old one goes on: a new program that does not start must not end what works.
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
            await process.GoneAsync();
            process.Dispose();
        }

        try
        {
            // Private keys are in there.
            Directory.Delete(folder.Path, recursive: true);
        }
        catch (IOException)
        {
            // A worker is just writing there, to start the next keeper.
        }
    }

    private async Task WaitAsync(TimeSpan longest, CancellationToken ct)
    {
        using var due = new CancellationTokenSource(longest, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, due.Token);
        await _wake.WaitAsync(either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    [LoggerMessage(LogLevel.Warning, "Ingress process {Id} exited with code {ExitCode}; starting a new one")]
    private partial void LogDied(int id, int exitCode);

    [LoggerMessage(LogLevel.Error, "Ingress process {Id} did not become ready")]
    private partial void LogNotReady(int id);
}

/// <summary>An address on which the ingress listens. The socket stays open while the processes that answer on it change.</summary>
/// <param name="Option">How a process is told of it.</param>
internal sealed record Listener(IPEndPoint Address, string Option)
{
    public Socket? Socket { get; private set; }

    /// <returns>False if it was closed already.</returns>
    public bool TryClose()
    {
        if (Socket is not { } open)
            return false;
        open.Dispose();
        Socket = null;
        return true;
    }

    /// <returns>False while somebody else listens there.</returns>
    public bool TryListen(int backlog)
    {
        // A machine without IPv6 listens on all addresses that it has.
        var isEvery = Address.Address.Equals(IPAddress.IPv6Any);
        var address = isEvery && !Socket.OSSupportsIPv6 ? new IPEndPoint(IPAddress.Any, Address.Port) : Address;
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            if (address.AddressFamily == AddressFamily.InterNetworkV6)
                socket.DualMode = isEvery;
            socket.Bind(address);
            socket.Listen(backlog);
            Socket = socket;
            return true;
        }
        catch (SocketException)
        {
            socket.Dispose();
            return false;
        }
    }
}

/// <summary>A process that answers requests on inherited sockets.</summary>
internal sealed class IngressServerProcess : IDisposable
{
    /// <summary>The line that it writes when it answers.</summary>
    public const string Ready = "ready";

    /// <summary>How long it may take to start. A debug build compiles itself meanwhile.</summary>
    private static readonly TimeSpan ReadyWithin = TimeSpan.FromSeconds(20);

    /// <summary>How long open connections may go on after its successor has taken over.</summary>
    public static readonly TimeSpan Drain = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan EndsWithin = TimeSpan.FromSeconds(2);

    private readonly Process _process;
    private readonly IngressRuntimeFolder _folder;
    private readonly TimeProvider _time;
    private readonly long _startedAt;

    private IngressServerProcess(Process process, IngressRuntimeFolder folder, TimeProvider time)
    {
        (_process, _folder, _time) = (process, folder, time);
        _startedAt = time.GetTimestamp();
        Id = process.Id;
    }

    public int Id { get; }

    public bool HasExited => _process.HasExited;

    public int ExitCode => _process.ExitCode;

    public TimeSpan Age => _time.GetElapsedTime(_startedAt);

    public static IngressServerProcess Start(IngressRuntimeFolder folder, string owner, IReadOnlyList<Listener> listeners, Action exited, TimeProvider time)
    {
        var open = listeners.Where(l => l.Socket is not null).ToList();
        var process = new Process
        {
            // Its standard input ends with this process, so that it never stays alone.
            StartInfo = new ProcessStartInfo(folder.Program, ["ingress", "serve", "--folder", folder.Path, "--owner", owner, .. open.SelectMany(l => new[] { l.Option, $"{l.Socket!.Handle}" })])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
            },
            EnableRaisingEvents = true,
        };
        process.Exited += (_, _) => exited();
        foreach (var listener in open)
            NativeMethods.SetInherited(listener.Socket!.Handle, true);
        process.Start();
        foreach (var listener in open)
            NativeMethods.SetInherited(listener.Socket!.Handle, false);
        return new IngressServerProcess(process, folder, time);
    }

    public async Task<bool> IsReadyAsync(CancellationToken ct)
    {
        using var patience = new CancellationTokenSource(ReadyWithin, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, patience.Token);
        try
        {
            return await _process.StandardOutput.ReadLineAsync(either.Token) == Ready;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    /// <summary>Tells it to take no further connections and to end with the last open one.</summary>
    public void Finish() => _process.StandardInput.Close();

    public void Kill() => _process.Kill();

    /// <summary>Whether it has ended. Then nothing of it is left.</summary>
    public bool IsGone()
    {
        if (!_process.HasExited)
            return false;
        Dispose();
        return true;
    }

    /// <summary>The node has no ingress any more: open connections are not waited for.</summary>
    public async Task GoneAsync()
    {
        using var patience = new CancellationTokenSource(EndsWithin, _time);
        await _process.WaitForExitAsync(patience.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!_process.HasExited)
            _process.Kill();
    }

    public void Dispose()
    {
        _process.Dispose();
        File.Delete(_folder.SocketOf(Id));
    }
}
