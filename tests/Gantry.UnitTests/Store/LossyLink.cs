using System.Net;
using System.Net.Sockets;

namespace Gantry.UnitTests.Store;

/// <summary>A TCP proxy on loopback that can lose the data of one direction.</summary>
internal sealed class LossyLink : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stopCts = new();
    private readonly List<Task> _connections = [];
    private readonly Task _accepting;

    public LossyLink(Uri target)
    {
        _listener.Start();
        _accepting = AcceptAsync(target.Port);
    }

    public Uri Address => new($"http://{_listener.LocalEndpoint}");

    public bool LosesRequests { get; set; }

    public bool LosesResponses { get; set; }

    public async ValueTask DisposeAsync()
    {
        await _stopCts.CancelAsync();
        await _accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.WhenAll(_connections).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _listener.Dispose();
        _stopCts.Dispose();
    }

    private async Task AcceptAsync(int port)
    {
        while (true)
            _connections.Add(RelayAsync(await _listener.AcceptTcpClientAsync(_stopCts.Token), port));
    }

    private async Task RelayAsync(TcpClient accepted, int port)
    {
        using TcpClient client = accepted,
            server = new();
        await server.ConnectAsync(IPAddress.Loopback, port, _stopCts.Token);
        await Task.WhenAny(
            CopyAsync(client, server, () => LosesRequests),
            CopyAsync(server, client, () => LosesResponses)
        );
    }

    private async Task CopyAsync(TcpClient from, TcpClient to, Func<bool> isLost)
    {
        var buffer = new byte[1 << 16];
        while (await from.GetStream().ReadAsync(buffer, _stopCts.Token) is > 0 and var count)
        {
            if (!isLost())
                await to.GetStream().WriteAsync(buffer.AsMemory(0, count), _stopCts.Token);
        }
    }
}
