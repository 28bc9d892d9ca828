using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using Gantry.Model.Threading;
using Microsoft.AspNetCore.Connections;

namespace Gantry.Ingress.Hosting;

/// <summary>
/// Takes the client's address from the PROXY protocol. A trusted address must send the header: if it were optional, a client
/// could send its own through a load balancer that adds none. Other addresses cannot send one.
/// </summary>
internal sealed class ProxyProtocolMiddleware(TimeProvider time)
{
    private static readonly TimeSpan HeaderTimeout = TimeSpan.FromSeconds(10);

    private volatile IPNetwork[] _trusted = [];

    /// <param name="ranges">The addresses of the load balancers, in CIDR notation.</param>
    public void Use(IEnumerable<string> ranges) => _trusted = [.. ranges.Select(range => IPNetwork.Parse(range))];

    public Task InvokeAsync(ConnectionContext connection, ConnectionDelegate next) =>
        _trusted is [_, ..] trusted
        && connection.RemoteEndPoint is IPEndPoint peer
        && trusted.Any(range => range.Contains(peer.Address))
            ? ServeProxiedAsync(connection, next)
            : next(connection);

    private async Task ServeProxiedAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        try
        {
            var client = await TimeoutRunner.RunAsync(
                HeaderTimeout,
                time,
                ct => ReadAsync(connection.Transport.Input, ct),
                CancellationToken.None
            );
            connection.RemoteEndPoint = client ?? connection.RemoteEndPoint;
        }
        catch (Exception ex) when (ex is InvalidDataException or TimeoutException or IOException)
        {
            // Closes the connection.
            return;
        }

        await next(connection);
    }

    private static async Task<IPEndPoint?> ReadAsync(PipeReader input, CancellationToken ct)
    {
        while (true)
        {
            var read = await input.ReadAsync(ct);
            if (
                ProxyProtocolHeader.TryParse(
                    read.Buffer.IsSingleSegment ? read.Buffer.FirstSpan : read.Buffer.ToArray()
                ) is
                { } header
            )
            {
                input.AdvanceTo(read.Buffer.GetPosition(header.Length));
                return header.Client;
            }

            if (read.IsCompleted)
                throw new EndOfStreamException();
            input.AdvanceTo(read.Buffer.Start, read.Buffer.End);
        }
    }
}
