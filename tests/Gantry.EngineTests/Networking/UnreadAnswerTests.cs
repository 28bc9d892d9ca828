using System.Net;
using System.Net.Sockets;
using System.Text;
using Gantry.EngineTests.Testing;
using Gantry.Testing;
using Gantry.Testing.Docker;
using Gantry.Worker.Tasks;

namespace Gantry.EngineTests.Networking;

/// <summary>
/// A server that has written its answer and closed is not done: the kernel holds the answer until the client has read
/// it.
/// </summary>
[Trait(Tier.Name, Tier.System)]
public sealed class UnreadAnswerTests(LocalEngine engine)
{
    private const int Length = 16_000;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_client_that_reads_slowly_still_counts_after_the_server_has_closed_its_side()
    {
        var serve = $"mkdir /www; yes | head -c {Length} >/www/big; exec httpd -f -p 8080 -h /www";
        var id = await HostTool.RunAsync(Ct, "docker", "run", "-d", LocalEngine.Busybox, "sh", "-c", serve);
        try
        {
            var container = await engine.Engine.Containers.InspectAsync(id, Ct);
            var pid = container.State.Pid;
            var address = IPAddress.Parse(
                await HostTool.RunAsync(Ct, "docker", "inspect", "-f", "{{.NetworkSettings.IPAddress}}", id)
            );
            using var client = await ConnectAsync(new IPEndPoint(address, 8080));

            // The child that answered has ended, so nothing but the kernel remembers this client.
            await Eventually.HoldsAsync(
                async () =>
                    (await File.ReadAllTextAsync($"/proc/{pid}/net/tcp6", Ct)).Contains(
                        " 04 ",
                        StringComparison.Ordinal
                    ),
                "the server has closed",
                Ct
            );
            Assert.Equal(1, InboundConnectionCounter.Count(pid));

            using var answer = new StreamReader(new NetworkStream(client), Encoding.ASCII);
            Assert.EndsWith("y\n", await answer.ReadToEndAsync(Ct), StringComparison.Ordinal);
            await Eventually.HoldsAsync(
                () => Task.FromResult(InboundConnectionCounter.Count(pid) == 0),
                "the client has its answer",
                Ct
            );
        }
        finally
        {
            await HostTool.RunAsync(CancellationToken.None, "docker", "rm", "-f", id);
        }
    }

    private static async Task<Socket> ConnectAsync(IPEndPoint server)
    {
        while (true)
        {
            var client = new Socket(SocketType.Stream, ProtocolType.Tcp) { ReceiveBufferSize = 2048 };
            try
            {
                await client.ConnectAsync(server, Ct);
                await client.SendAsync("GET /big HTTP/1.0\r\n\r\n"u8.ToArray(), Ct);
                return client;
            }
            catch (SocketException)
            {
                // It does not listen yet.
                client.Dispose();
            }
        }
    }
}
