using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using System.Text;
using Gantry.Cli.Output;
using Gantry.Host.Files;
using Gantry.Worker.Upgrades;
using Microsoft.Extensions.Logging;

namespace Gantry.Hosting;

/// <summary>
/// What the old binary runs during an upgrade: starts the new binary as a child, and afterwards restarts as whichever
/// binary is installed. See decision 0043.
/// </summary>
internal static partial class UpgradeWatchdog
{
    /// <summary>The first argument of a watchdog. The timeout and the arguments of the node follow.</summary>
    public const string Argument = "--upgrade-watchdog";

    /// <summary>Shorter than TimeoutStopSec in the systemd units.</summary>
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(5);

    private static readonly BinaryPaths Paths = new(Environment.ProcessPath ?? "");

    /// <inheritdoc cref="BinaryPaths.IsOnTrial"/>
    public static bool IsOnTrial => Paths.IsOnTrial;

    /// <summary>Connects the worker of this process to its current or future watchdog.</summary>
    public static NodeUpgrader CreateUpgrader(Func<CancellationToken, Task<bool>> isHealthy, TimeProvider time)
    {
        if (Paths.IsOnTrial)
            new Thread(StopWithWatchdog) { IsBackground = true }.Start();
        return new NodeUpgrader(
            Paths,
            isHealthy,
            timeout =>
                ProcessLifetime.Restart([
                    Paths.Installed,
                    Argument,
                    $"{timeout}",
                    .. Environment.GetCommandLineArgs()[1..],
                ]),
            ProcessLifetime.Stop,
            time
        );
    }

    public static async Task<int> RunAsync(string timeout, string[] arguments, CancellationToken ct)
    {
        using var logs = ServerLoggerFactory.Create();
        var log = logs.CreateLogger(typeof(UpgradeWatchdog).FullName ?? "");
        LogTrying(log, Paths.Trial);
        try
        {
            var failure = await RunTrialAsync(TimeSpan.Parse(timeout, CultureInfo.InvariantCulture), arguments, ct);

            // A healthy binary has renamed itself.
            if (File.Exists(Paths.Trial) && !ct.IsCancellationRequested)
            {
                LogFailed(log, failure);
                File.Delete(Paths.Trial);
                DurableFile.Write(Paths.Failure, Encoding.UTF8.GetBytes(failure));
            }
        }
        catch (Exception ex) when (ex is Win32Exception or IOException or UnauthorizedAccessException)
        {
            LogFailed(log, ex.Message);
        }

        ProcessLifetime.Restart([Paths.Installed, .. arguments]);
        return ExitCode.Ok;
    }

    /// <returns>How the process ended.</returns>
    private static async Task<string> RunTrialAsync(TimeSpan timeout, string[] arguments, CancellationToken ct)
    {
        using var trial = new Process();
        trial.StartInfo = new ProcessStartInfo(Paths.Trial, arguments) { RedirectStandardInput = true };
        trial.StartInfo.Environment.Remove("NOTIFY_SOCKET");
        trial.Start();
        var exit = trial.WaitForExitAsync(CancellationToken.None);
        if (await Task.WhenAny(exit, Task.Delay(timeout, TimeProvider.System, ct)) == exit)
            return $"The new binary exited with code {trial.ExitCode}.";

        trial.StandardInput.Close();
        await Task.WhenAny(exit, Task.Delay(ShutdownTimeout, TimeProvider.System, CancellationToken.None));
        trial.Kill();
        await exit;
        return $"The new binary did not become healthy within {timeout.TotalSeconds:0} s.";
    }

    // The watchdog closes standard input to stop the trial; the kernel closes it if the watchdog dies.
    private static void StopWithWatchdog()
    {
        using var input = Console.OpenStandardInput();
        input.CopyTo(Stream.Null);
        ProcessLifetime.Stop();
    }

    [LoggerMessage(LogLevel.Information, "Upgrading: trying {Path}")]
    private static partial void LogTrying(ILogger log, string path);

    [LoggerMessage(LogLevel.Error, "The upgrade failed; starting the old binary again. {Reason}")]
    private static partial void LogFailed(ILogger log, string reason);
}
