using Gantry.Manager.Transport;
using Gantry.Nodes.Http;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gantry.Nodes.Workers;

/// <summary>Serves the <see cref="WorkerApi"/> on a unix socket. The node also runs without it.</summary>
internal sealed partial class WorkerSocketListener(string path, WorkerApi api, ILoggerFactory logs) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            ControlSocket.Prepare(path);
            await using var app = WebApplications.Build(logs, kestrel => kestrel.ListenUnixSocket(path), _ => { });
            var problems = new ProblemResponseMiddleware(logs.CreateLogger<ProblemResponseMiddleware>());
            app.Run(http => problems.InvokeAsync(http, api.ServeAsync));
            await app.StartAsync(stoppingToken);
            await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, stoppingToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await app.StopAsync(stoppingToken);
        }
        catch (Exception ex)
            when (ex is NodeException or IOException or UnauthorizedAccessException or ArgumentException)
        {
            LogUnavailable(logs.CreateLogger<WorkerSocketListener>(), path, ex.Message);
        }
    }

    [LoggerMessage(LogLevel.Warning, "The local API is not available on {Path}: {Reason}")]
    private static partial void LogUnavailable(ILogger log, string path, string reason);
}
