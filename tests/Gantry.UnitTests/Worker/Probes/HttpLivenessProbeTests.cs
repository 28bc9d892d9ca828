using System.Net;
using System.Net.Sockets;
using Gantry.Testing;
using Gantry.Worker.Probes;

namespace Gantry.UnitTests.Worker.Probes;

public sealed class HttpLivenessProbeTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_silent_port_means_a_hang_unless_clients_use_only_another(bool isWebPortPublished)
    {
        using TcpListener web = new(IPAddress.Loopback, 0),
            silent = new(IPAddress.Loopback, 0);
        int[] ports = [Listen(web), Listen(silent)];
        var time = new ManualTime();

        var probe = HttpLivenessProbe.AnswersAsync("127.0.0.1", ports, isWebPortPublished ? ports[..1] : [], time, Ct);
        using var client = await web.AcceptSocketAsync(Ct);
        await client.ReceiveAsync(new byte[1024], Ct);
        await client.SendAsync("HTTP/1.1 503 Unavailable\r\nContent-Length: 0\r\n\r\n"u8.ToArray(), Ct);
        if (!isWebPortPublished)
            time.Advance(TimeSpan.FromSeconds(3));

        Assert.Equal(isWebPortPublished, await probe.WaitAsync(TimeSpan.FromMinutes(1), TimeProvider.System, Ct));
    }

    private static int Listen(TcpListener listener)
    {
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }
}
