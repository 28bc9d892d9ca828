using Gantry.Cli.Output;
using Gantry.Manager.Transport;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gantry.Roles;

/// <summary>Serves the <see cref="WorkerApi"/> on a unix socket. The node also runs without it.</summary>
internal sealed partial class WorkerSocketListener(string path, WorkerApi api, ILoggerFactory logs) : BackgroundService
{
    private const UnixFileMode OwnerAndGroup =
        UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.GroupWrite;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            ControlSocket.Prepare(path);
            await using var app = ServerListeners.BuildApplication(
                logs,
                kestrel => kestrel.ListenUnixSocket(path),
                services => services.Configure<SocketTransportOptions>(RestrictAccess)
            );
            var problems = new ProblemResponseMiddleware(logs.CreateLogger<ProblemResponseMiddleware>());
            app.Run(http => problems.InvokeAsync(http, api.ServeAsync));
            await app.StartAsync(stoppingToken);
            await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, stoppingToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await app.StopAsync(stoppingToken);
        }
        catch (Exception ex)
            when (ex is CliException or IOException or UnauthorizedAccessException or ArgumentException)
        {
            LogUnavailable(logs.CreateLogger<WorkerSocketListener>(), path, ex.Message);
        }
    }

    // Nobody can connect between binding and listening, so the mode is in place in time.
    private void RestrictAccess(SocketTransportOptions options) =>
        options.CreateBoundListenSocket = endpoint =>
        {
            var socket = SocketTransportOptions.CreateDefaultBoundListenSocket(endpoint);
            File.SetUnixFileMode(path, OwnerAndGroup);
            ControlSocket.GrantGroupAccess(path);
            return socket;
        };

    [LoggerMessage(LogLevel.Warning, "The local API is not available on {Path}: {Reason}")]
    private static partial void LogUnavailable(ILogger log, string path, string reason);
}
