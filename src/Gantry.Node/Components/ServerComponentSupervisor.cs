using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gantry.Nodes.Components;

/// <summary>
/// Restarts a part of the server when it fails, and logs the error. A restart loses nothing, because parts reconcile
/// full sets; without it, the server would look healthy and do nothing.
/// </summary>
internal sealed partial class ServerComponentSupervisor(TimeProvider time, ILogger<ServerComponentSupervisor> log)
{
    /// <summary>The delay keeps repeated failures from filling the log.</summary>
    public static readonly TimeSpan RestartDelay = TimeSpan.FromSeconds(1);

    /// <summary>Is called with the name of a part after each of its failures.</summary>
    public Action<string>? OnFailure { get; init; }

    /// <summary>Runs a part, with restarts, until it ends normally or is stopped.</summary>
    public async Task SuperviseAsync(BackgroundService component, CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                await component.StartAsync(stopping);
                await (component.ExecuteTask ?? Task.CompletedTask);
                return;
            }
            catch (OperationCanceledException) when (stopping.IsCancellationRequested)
            {
                return;
            }
            catch (Exception ex)
            {
                LogFailed(component.GetType().Name, ex);
                OnFailure?.Invoke(component.GetType().Name);
                await Task.Delay(RestartDelay, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    [LoggerMessage(LogLevel.Error, "{Part} failed and will be restarted")]
    private partial void LogFailed(string part, Exception failure);
}
