using System.Net.Sockets;

namespace Gantry.Host.Streams;

/// <summary>Serves the connections of a listening socket side by side.</summary>
public static class SocketAcceptor
{
    /// <summary>Accepts until it is cancelled, and then waits for the open connections.</summary>
    /// <param name="serve">Owns the socket. Its failure ends only its own connection.</param>
    public static async Task RunAsync(Socket listener, Func<Socket, Task> serve, CancellationToken ct)
    {
        List<Task> connections = [];
        try
        {
            while (true)
            {
                var socket = await listener.AcceptAsync(ct);
                connections.RemoveAll(connection => connection.IsCompleted);
                connections.Add(serve(socket));
            }
        }
        finally
        {
            await Task.WhenAll(connections).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
