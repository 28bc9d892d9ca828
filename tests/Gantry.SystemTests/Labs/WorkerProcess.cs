using Gantry.Host.Processes;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Labs;

/// <summary>
/// A <c>gantry worker</c> process on a lab machine. Restarts reuse the data folder, which holds its identity and its
/// manager's address.
/// </summary>
internal sealed class WorkerProcess : IAsyncDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gc-worker-");
    private readonly GantryProcess _process;
    private readonly string[] _first;
    private string _failpoint = "";

    /// <summary>Starts it and does not wait.</summary>
    /// <param name="join">Where the server is.</param>
    public WorkerProcess(LabMachine machine, Uri join, string token)
    {
        Machine = machine;
        _process = new GantryProcess(machine.Network, workingDirectory: null);
        _first = ["--join", join.OriginalString, "--token", token];
        Launch(_first);
    }

    public LabMachine Machine { get; }

    /// <summary>The notification socket of a service manager. Applies from the next start.</summary>
    public string? NotifySocket { get; set; }

    /// <summary>Whether the worker detects its own address. Applies from the next start.</summary>
    public bool DetectsAddress { get; set; }

    /// <summary>Where the worker looks for programs. Applies from the next start.</summary>
    public string SearchPath { get; set; } = Environment.GetEnvironmentVariable("PATH")!;

    public string DataDirectory => Path.Combine(_folder.FullName, "data");

    /// <summary>The output of the process, across all restarts.</summary>
    public string Log => _process.Log;

    /// <inheritdoc cref="GantryProcess.Threads"/>
    public string Threads => _process.Threads;

    public bool HasExited => _process.HasExited;

    /// <summary>Starts it on the same data and does not wait.</summary>
    public void StartAgain(params string[] arguments) => Launch(arguments);

    /// <inheritdoc cref="ServerProcess.StartWithFailpoint"/>
    public void StartWithFailpoint(string failpoint)
    {
        _failpoint = failpoint;
        Launch();
        _failpoint = "";
    }

    /// <summary>Starts the worker with its original arguments and a different token.</summary>
    public void StartWith(string token) => Launch([.. _first[..^1], token]);

    public Task KillAsync(CancellationToken ct) => _process.KillAsync(ct);

    public Task<(int ExitCode, TimeSpan After)> TerminateAsync(CancellationToken ct) => _process.TerminateAsync(ct);

    /// <returns>Waits for the worker to exit and returns its exit code.</returns>
    public Task<int> ExitAsync(CancellationToken ct) => _process.ExitAsync(Eventually.WaitTimeout, ct);

    public Task FreezeAsync(CancellationToken ct) => _process.FreezeAsync(ct);

    public Task ThawAsync(CancellationToken ct) => _process.ThawAsync(ct);

    public async ValueTask DisposeAsync()
    {
        using var timeoutCts = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        await KillAsync(timeoutCts.Token);
        _process.Dispose();
        _folder.Delete(recursive: true);
    }

    private void Launch(params string[] more) =>
        _process.Start(
            [
                "worker",
                "--data-dir",
                DataDirectory,
                "--engine",
                $"unix://{Machine.Engine.SocketPath}",
                .. DetectsAddress ? [] : (string[])["--advertise", Machine.Address],
                "--name",
                Machine.Name,
                "--dns-listen",
                "off",
                .. more,
            ],
            new Dictionary<string, string>
            {
                ["GANTRY_CONFIG"] = Path.Combine(_folder.FullName, "config.yaml"),
                ["GANTRY_SOCKET"] = Path.Combine(_folder.FullName, "s"),
                ["NOTIFY_SOCKET"] = NotifySocket ?? "",
                ["PATH"] = SearchPath,
                [Failpoint.Variable] = _failpoint,
            }
        );
}
