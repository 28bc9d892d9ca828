using System.Diagnostics;
using System.Globalization;
using System.Text;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Testing;

/// <summary>
/// A long-running <c>gantry</c> process that can be killed, frozen and restarted. Its output is kept across restarts.
/// </summary>
/// <param name="host">The machine to run on, or null for the test host.</param>
/// <param name="workingDirectory">The working directory, or null for that of the tests.</param>
internal sealed class GantryProcess(HostNamespace? host, string? workingDirectory) : IDisposable
{
    private readonly StringBuilder _log = new();
    private Process? _process;

    public string Log
    {
        get
        {
            lock (_log)
                return _log.ToString();
        }
    }

    /// <summary>A command prefix that executes the program in the same process.</summary>
    public IReadOnlyList<string> Tracer { get; init; } = [];

    public bool HasExited => _process is null or { HasExited: true };

    public int Id => Started.Id;

    /// <summary>Null: it was never started.</summary>
    public int? ExitCode => _process?.ExitCode;

    /// <summary>Thread counts by state and kernel wait location, for diagnosing a hung process.</summary>
    public string Threads
    {
        get
        {
            if (_process is not { HasExited: false } process)
                return "has exited";
            var threads = Directory
                .GetDirectories($"/proc/{process.Id}/task")
                .Select(thread => (State: GetState(thread), Kernel: File.ReadAllText(Path.Combine(thread, "wchan"))));
            return string.Join(", ", threads.CountBy(t => t).Select(c => $"{c.Value} {c.Key.State} {c.Key.Kernel}"));
        }
    }

    private Process Started => _process ?? throw new InvalidOperationException("It was never started.");

    /// <param name="environment">Replaces all inherited <c>GANTRY_</c> variables.</param>
    public void Start(IReadOnlyList<string> args, IReadOnlyDictionary<string, string> environment)
    {
        if (!HasExited)
            throw new InvalidOperationException("It runs already.");
        IReadOnlyList<string> program = [.. host?.Enter ?? [], .. Tracer, host?.Binary ?? GantryBinary.Path, .. args];
        var start = new ProcessStartInfo(program[0], program.Skip(1))
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = workingDirectory ?? "",
        };
        foreach (
            var name in start.Environment.Keys.Where(k => k.StartsWith("GANTRY_", StringComparison.Ordinal)).ToList()
        )
            start.Environment.Remove(name);
        foreach (var (name, value) in environment)
            start.Environment[name] = value;

        _process?.Dispose();
        _process = new Process { StartInfo = start };
        _process.OutputDataReceived += (_, line) => Remember(line.Data);
        _process.ErrorDataReceived += (_, line) => Remember(line.Data);
        _process.Start();
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    /// <summary>Sends SIGKILL, unless the process has already exited.</summary>
    public async Task KillAsync(CancellationToken ct)
    {
        if (_process is not { HasExited: false } process)
            return;
        process.Kill();
        await process.WaitForExitAsync(ct);
    }

    /// <returns>The exit code and the shutdown duration.</returns>
    public async Task<(int ExitCode, TimeSpan After)> TerminateAsync(CancellationToken ct)
    {
        var process = Started;
        var start = TimeProvider.System.GetTimestamp();
        await SignalAsync("TERM", ct);
        await process.WaitForExitAsync(ct);
        return (process.ExitCode, TimeProvider.System.GetElapsedTime(start));
    }

    /// <summary>Suspends the process with SIGSTOP.</summary>
    public Task FreezeAsync(CancellationToken ct) => SignalAsync("STOP", ct);

    public Task ThawAsync(CancellationToken ct) => SignalAsync("CONT", ct);

    /// <returns>The exit code.</returns>
    public async Task<int> ExitAsync(TimeSpan timeout, CancellationToken ct)
    {
        var process = Started;
        await process.WaitForExitAsync(ct).WaitAsync(timeout, TimeProvider.System, ct);
        return process.ExitCode;
    }

    public void Dispose() => _process?.Dispose();

    private async Task SignalAsync(string signal, CancellationToken ct) =>
        await HostTool.RunAsync(ct, "kill", $"-{signal}", Started.Id.ToString(CultureInfo.InvariantCulture));

    private static string GetState(string thread) =>
        File.ReadLines(Path.Combine(thread, "status"))
            .First(l => l.StartsWith("State:", StringComparison.Ordinal))["State:".Length..]
            .Trim();

    private void Remember(string? line)
    {
        if (line is null)
            return;
        lock (_log)
            _log.AppendLine(line);
    }
}
