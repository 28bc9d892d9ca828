using System.Diagnostics;
using Gantry.Host.Files;
using Gantry.Host.Processes;

namespace Gantry.Ingress.Hosting;

/// <summary>A process that answers requests on inherited sockets.</summary>
internal sealed class IngressServerProcess : IDisposable
{
    /// <summary>The line that the process prints when it is ready to serve requests.</summary>
    public const string Ready = "ready";

    /// <summary>How long the process may take to start. A debug build compiles itself meanwhile.</summary>
    private static readonly TimeSpan ReadyTimeout = TimeSpan.FromSeconds(20);

    /// <summary>How long open connections may continue after its successor has taken over.</summary>
    public static readonly TimeSpan DrainTimeout = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan ExitTimeout = TimeSpan.FromSeconds(2);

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

    public static IngressServerProcess Start(
        IngressRuntimeFolder folder,
        string owner,
        IReadOnlyList<Listener> listeners,
        Action onExited,
        TimeProvider time
    )
    {
        var open = listeners.Where(l => l.Socket is not null).ToList();
        var process = new Process
        {
            // The child's standard input closes when this process exits, so the child is never orphaned.
            StartInfo = new ProcessStartInfo(
                folder.Program,
                [
                    "ingress",
                    "serve",
                    "--folder",
                    folder.Path,
                    "--owner",
                    owner,
                    .. open.SelectMany(l => new[] { l.Option, $"{l.Socket!.Handle}" }),
                ]
            )
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
            },
            EnableRaisingEvents = true,
        };

        // The worker's variables may hold a join token, or the keys of a bucket.
        ChildProcess.RestrictEnvironment(process.StartInfo, "DOTNET_*", "LD_LIBRARY_PATH", "OPENSSL_*", "SSL_CERT_*");
        ProcessPrivileges.ForbidNewPrivileges();
        process.Exited += (_, _) => onExited();
        foreach (var listener in open)
            NativeMethods.SetInherited(listener.Socket!.Handle, true);
        process.Start();
        foreach (var listener in open)
            NativeMethods.SetInherited(listener.Socket!.Handle, false);
        return new IngressServerProcess(process, folder, time);
    }

    public async Task<bool> IsReadyAsync(CancellationToken ct)
    {
        using var timeoutCts = new CancellationTokenSource(ReadyTimeout, _time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, timeoutCts.Token);
        try
        {
            return await _process.StandardOutput.ReadLineAsync(linkedCts.Token) == Ready;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    /// <summary>Signals the process to stop accepting connections and exit when the last one closes.</summary>
    public void Finish() => _process.StandardInput.Close();

    public void Kill() => _process.Kill();

    /// <summary>Whether the process has exited and been cleaned up.</summary>
    public bool IsGone()
    {
        if (!_process.HasExited)
            return false;
        Dispose();
        return true;
    }

    /// <summary>The node has no ingress any more: open connections are not waited for.</summary>
    public async Task WaitForRemovalAsync()
    {
        using var timeoutCts = new CancellationTokenSource(ExitTimeout, _time);
        await _process.WaitForExitAsync(timeoutCts.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!_process.HasExited)
            _process.Kill();
    }

    public void Dispose()
    {
        _process.Dispose();
        File.Delete(_folder.GetSocketPath(Id));
    }
}
