using System.ComponentModel;
using System.Diagnostics;
using Gantry.Host.Processes;
using Microsoft.Extensions.Logging;

namespace Gantry.Hosting;

/// <summary>Starts the <see cref="DnsFallback"/> of this worker, and sends it heartbeats.</summary>
internal sealed partial class DnsFallbackSupervisor(string[] arguments, TimeProvider time, ILogger log)
{
    private static readonly TimeSpan HandoverTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(10);

    /// <inheritdoc cref="NodeProcess.KeepDnsFallbackAsync"/>
    public async Task RunAsync(Func<bool> isNeeded, Func<Task> getChange, CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            var change = getChange();
            if (!isNeeded())
                await change.WaitAsync(stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            try
            {
                if (isNeeded())
                    await KeepAsync(stopping);
            }
            catch (Exception ex) when (ex is IOException or Win32Exception or TimeoutException)
            {
                LogFailed(ex.Message);
                await DelayAsync(RetryDelay, stopping);
            }
        }
    }

    private async Task KeepAsync(CancellationToken stopping)
    {
        // It must not inherit the worker's streams: their reader would wait for its end too.
        var start = new ProcessStartInfo(Environment.ProcessPath ?? "", arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        ChildProcess.RestrictEnvironment(start, "DOTNET_*", "LD_LIBRARY_PATH");
        using var process = Process.Start(start)!;
        while (!stopping.IsCancellationRequested)
        {
            await process.StandardInput.WriteLineAsync();
            await DelayAsync(DnsFallback.Interval, stopping);
        }

        process.StandardInput.Close();
        await process
            .StandardOutput.ReadLineAsync(CancellationToken.None)
            .AsTask()
            .WaitAsync(HandoverTimeout, time, CancellationToken.None);
    }

    private async Task DelayAsync(TimeSpan delay, CancellationToken ct) =>
        await Task.Delay(delay, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    [LoggerMessage(
        LogLevel.Warning,
        "The process that answers DNS queries while Gantry is stopped has failed: {Reason}"
    )]
    private partial void LogFailed(string reason);
}
