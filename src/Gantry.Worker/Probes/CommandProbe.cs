using System.Diagnostics;
using System.Text;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Probes;

/// <summary>Runs a probe command in a container; exit code 0 passes.</summary>
internal sealed class CommandProbe(IEngine engine, TimeProvider time)
{
    private static readonly TimeSpan CleanupTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan StartInterval = TimeSpan.FromMilliseconds(50);

    /// <exception cref="OperationCanceledException">The probe timed out, and its process was killed.</exception>
    public async Task<ProbeResult> ExecuteAsync(CreateExecRequest command, string container, CancellationToken ct)
    {
        var exec = await engine.Execs.CreateAsync(container, command, ct);

        // The cleanup below would wait for a process that never starts.
        ct.ThrowIfCancellationRequested();
        try
        {
            await using var session = await engine.Execs.StartAsync(exec, tty: false, ct);
            var output = await ReadAsync(session, ct);
            var details = await engine.Execs.InspectAsync(exec, ct);
            return details.ExitCode == 0
                ? ProbeResult.Passed
                : ProbeResult.CreateFailed($"Exit code {details.ExitCode}\n{output}".Trim());
        }
        catch (OperationCanceledException)
        {
            await KillAsync(exec, container);
            throw;
        }
    }

    // Reads everything, because the process would block on a full pipe, but keeps only the beginning.
    private static async Task<string> ReadAsync(ExecProcessConnection session, CancellationToken ct)
    {
        var retained = new MemoryStream();
        await foreach (var frame in session.ReadOutputAsync(ct))
        {
            var capacity = ProbeResult.OutputLimitBytes - (int)retained.Length;
            retained.Write(frame.Bytes.Span[..Math.Min(capacity, frame.Bytes.Length)]);
        }

        return Encoding.UTF8.GetString(retained.GetBuffer(), 0, (int)retained.Length);
    }

    // The engine has no call to stop an exec, and a hanging command would leave one more process at each interval.
    private async Task KillAsync(string exec, string container)
    {
        using var timeoutCts = new CancellationTokenSource(CleanupTimeout, time);
        try
        {
            var details = await engine.Execs.InspectAsync(exec, timeoutCts.Token);

            // On a busy machine the timeout can pass before the engine has started the process, which would then run
            // forever.
            while (details is { Pid: 0, ExitCode: null })
            {
                await Task.Delay(StartInterval, time, timeoutCts.Token);
                details = await engine.Execs.InspectAsync(exec, timeoutCts.Token);
            }

            if (details.Running && IsIn(container, details.Pid))
            {
                using var process = Process.GetProcessById(details.Pid);
                process.Kill();
            }
        }
        catch (Exception ex)
            when (ex
                    is EngineException
                        or OperationCanceledException
                        or ArgumentException
                        or InvalidOperationException
                        or System.ComponentModel.Win32Exception
            )
        {
            // The command ended by itself, the engine is down, or the process runs on another machine's kernel.
        }
    }

    // Another process may have the PID by now: kill it only if it is in the container's cgroup.
    private static bool IsIn(string container, int pid)
    {
        try
        {
            return pid > 0 && File.ReadAllText($"/proc/{pid}/cgroup").Contains(container, StringComparison.Ordinal);
        }
        catch (IOException)
        {
            return false;
        }
    }
}
