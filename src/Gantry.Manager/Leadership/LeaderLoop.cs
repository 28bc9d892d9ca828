using Gantry.Store;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Leadership;

/// <summary>
/// A loop that runs only on the leading manager. Ends when leadership is lost; restarts after a failure.
/// </summary>
internal abstract partial class LeaderLoop(TimeProvider time, ILogger log)
{
    /// <summary>Delay between a failure and the next attempt. Long enough not to flood the log.</summary>
    private static readonly TimeSpan RestartDelay = TimeSpan.FromSeconds(1);

    /// <summary>Is called with the name of the loop, or of one of its steps, after each unexpected failure.</summary>
    public Action<string>? OnFailure { get; set; }

    protected TimeProvider Time => time;

    public async Task RunAsync(CancellationToken leadership)
    {
        while (!leadership.IsCancellationRequested)
        {
            try
            {
                await WatchAsync(leadership);
            }
            catch (OperationCanceledException) when (leadership.IsCancellationRequested)
            {
                return;
            }
            catch (StoreUnavailableException ex)
            {
                // Usually a full disk: a known problem, reported in one line, and over as soon as there is space again.
                LogPutOff(GetType().Name, ex.Message);
                await Task.Delay(RestartDelay, time, leadership).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (Exception ex)
            {
                // Loop boundary: log the failure and restart, or the cluster would silently stop being managed.
                ReportFailure(GetType().Name, ex);
                await Task.Delay(RestartDelay, time, leadership).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    protected abstract Task WatchAsync(CancellationToken leadership);

    protected void ReportFailure(string name, Exception failure)
    {
        LogFailed(name, failure);
        OnFailure?.Invoke(name);
    }

    [LoggerMessage(LogLevel.Error, "{Duty} could not save its changes and will retry: {Reason}")]
    private partial void LogPutOff(string duty, string reason);

    [LoggerMessage(LogLevel.Error, "{Duty} failed and will be restarted")]
    private partial void LogFailed(string duty, Exception failure);
}
