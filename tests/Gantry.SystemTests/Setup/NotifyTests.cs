using System.Net.Sockets;
using System.Text;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Setup;

/// <summary>Tests the notifications that a service manager receives from a <c>Type=notify</c> unit.</summary>
public sealed class NotifyTests(LocalEngine engine) : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gc-notify-");

    [Fact]
    public async Task The_server_notifies_systemd_when_it_is_ready_and_when_it_is_stopping()
    {
        var ct = TestContext.Current.CancellationToken;
        using var socket = Listen(out var path);
        var place = new ServerPlace(engine.Engine, engine.Address.SocketPath) { NotifySocket = path };

        await using var server = await ServerProcess.StartAsync(place, ct);
        Assert.Equal("READY=1", await ReceiveAsync(socket, ct));
        Assert.NotNull(await server.TryGetStatusAsync(ct));
        Assert.Equal(0, socket.Available);

        var (exitCode, _) = await server.TerminateAsync(ct);
        Assert.Equal("STOPPING=1", await ReceiveAsync(socket, ct));
        Assert.Equal(0, exitCode);
    }

    [Fact]
    public async Task A_worker_notifies_systemd_when_it_is_ready_and_when_it_is_stopping()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var cluster = await LabCluster.StartAsync(workers: 1, ct);
        var worker = cluster.Workers[0];
        await worker.TerminateAsync(ct);
        using var socket = Listen(out var path);
        worker.NotifySocket = path;

        worker.StartAgain();
        Assert.Equal("READY=1", await ReceiveAsync(socket, ct));

        var (exitCode, _) = await worker.TerminateAsync(ct);
        Assert.Equal("STOPPING=1", await ReceiveAsync(socket, ct));
        Assert.Equal(0, exitCode);
    }

    public void Dispose() => _folder.Delete(recursive: true);

    private Socket Listen(out string path)
    {
        path = Path.Combine(_folder.FullName, "notify");
        var socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        socket.Bind(new UnixDomainSocketEndPoint(path));
        return socket;
    }

    private static async Task<string> ReceiveAsync(Socket socket, CancellationToken ct)
    {
        var datagram = new byte[256];
        var length = await socket
            .ReceiveAsync(datagram, ct)
            .AsTask()
            .WaitAsync(Eventually.WaitTimeout, TimeProvider.System, ct);
        return Encoding.UTF8.GetString(datagram, 0, length);
    }
}
