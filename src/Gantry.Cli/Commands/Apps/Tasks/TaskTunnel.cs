using System.Net.WebSockets;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Wire;

namespace Gantry.Cli.Commands.Apps.Tasks;

/// <summary>A stream to the worker of a task, for a port or for files.</summary>
internal sealed class TaskTunnel(WebSocket socket) : IDisposable
{
    public Stream Stream { get; } = WebSocketStream.Create(socket, WebSocketMessageType.Binary);

    /// <exception cref="CliException">The server refuses the request.</exception>
    public static async Task<TaskTunnel> OpenAsync(
        ApiClient api,
        ApiRequest<WebSocket> request,
        CancellationToken ct
    ) => new(await api.ConnectWebSocketAsync(request, TaskApi.TunnelProtocol, ct));

    public static bool IsDisconnect(Exception ex) => ex is WebSocketException or WorkerConnectionException;

    /// <exception cref="CliException">The worker reports a problem.</exception>
    public async Task<TunnelStatus> ReadStatusAsync(CancellationToken ct)
    {
        var status = await Stream.ReadMessageAsync<TunnelStatus>(ct);
        return status.Problem is { } problem ? throw new CliException(ExitCode.Error, problem) : status;
    }

    public void Dispose()
    {
        Stream.Dispose();
        socket.Dispose();
    }
}
