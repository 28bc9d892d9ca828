using System.Net;
using System.Net.Sockets;
using System.Text;
using Gantry.Worker.Networking;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.Worker.Networking;

public sealed class Ipv6PortForwarderTests : IDisposable
{
    private readonly TcpListener _service = new(IPAddress.Loopback, 0);
    private readonly int _port;

    public Ipv6PortForwarderTests()
    {
        _service.Start();
        _port = ((IPEndPoint)_service.LocalEndpoint).Port;
    }

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_IPv6_client_reaches_an_IPv4_service_even_after_a_half_close()
    {
        await using var forwarder = new Ipv6PortForwarder(NullLogger.Instance);
        forwarder.Listen(new HashSet<int> { _port });
        using var client = await ConnectAsync();
        using var served = await _service.AcceptTcpClientAsync(Ct);

        var stream = client.GetStream();
        await stream.WriteAsync("question"u8.ToArray(), Ct);
        client.Client.Shutdown(SocketShutdown.Send);
        Assert.Equal("question", await ReadAsync(served.GetStream()));
        await served.GetStream().WriteAsync("answer"u8.ToArray(), Ct);
        served.Close();
        Assert.Equal("answer", await ReadAsync(stream));
    }

    [Fact]
    public async Task A_port_that_is_no_longer_published_takes_no_new_connections_and_keeps_the_open_ones()
    {
        await using var forwarder = new Ipv6PortForwarder(NullLogger.Instance);
        forwarder.Listen(new HashSet<int> { _port });
        using var client = await ConnectAsync();
        using var served = await _service.AcceptTcpClientAsync(Ct);

        forwarder.Listen(new HashSet<int>());
        await Assert.ThrowsAsync<SocketException>(ConnectAsync);
        await served.GetStream().WriteAsync("still here"u8.ToArray(), Ct);
        served.Close();
        Assert.Equal("still here", await ReadAsync(client.GetStream()));
    }

    [Fact]
    public async Task Without_a_replica_the_client_sees_a_broken_connection_and_not_an_empty_answer()
    {
        await using var forwarder = new Ipv6PortForwarder(NullLogger.Instance);
        forwarder.Listen(new HashSet<int> { _port });
        _service.Stop();

        var broken = await Assert.ThrowsAnyAsync<Exception>(async () =>
        {
            using var client = await ConnectAsync();
            await ReadAsync(client.GetStream());
        });
        Assert.True(broken is IOException or SocketException, $"{broken}");
    }

    public void Dispose() => _service.Dispose();

    private async Task<TcpClient> ConnectAsync()
    {
        var client = new TcpClient(AddressFamily.InterNetworkV6);
        await client.ConnectAsync(IPAddress.IPv6Loopback, _port, Ct);
        return client;
    }

    private static async Task<string> ReadAsync(NetworkStream from)
    {
        using var all = new StreamReader(from, Encoding.ASCII, leaveOpen: true);
        return await all.ReadToEndAsync(Ct);
    }
}
