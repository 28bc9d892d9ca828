using System.Net;
using System.Net.Sockets;
using Gantry.Model.Deployments;
using Gantry.SystemTests.Testing;
using Gantry.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Network;

/// <summary>Tests conflicts between a published port and a host process. The first to use the port keeps it.</summary>
public sealed class ForeignListenerTests(SharedServer shared) : IClassFixture<SharedServer>
{
    private readonly ServerProcess _server = shared.Process;

    [Fact]
    public async Task A_port_of_a_host_process_is_refused()
    {
        var ct = TestContext.Current.CancellationToken;
        using var foreign = new TcpListener(IPAddress.Loopback, 0);
        foreign.Start();
        var port = ((IPEndPoint)foreign.LocalEndpoint).Port;

        var refusal = await Assert.ThrowsAnyAsync<Exception>(() =>
            _server.Api.DeployAsync(RandomStack.CreateName("held"), Composes.Web(port, replicas: 1), ct)
        );

        Assert.Contains(
            $"(pid {Environment.ProcessId}) on 127.0.0.1:{port}",
            refusal.Message,
            StringComparison.Ordinal
        );
        await AssertReachesAsync(foreign, port, ct);
    }

    [Fact]
    public async Task A_foreign_container_keeps_a_published_port_until_it_releases_the_port()
    {
        var ct = TestContext.Current.CancellationToken;
        var stack = RandomStack.CreateName("held");
        var port = Ports.FindFree();
        await HostTool.RunAsync(
            ct,
            "docker",
            "run",
            "-d",
            "--name",
            stack,
            "-p",
            $"127.0.0.1:{port}:80",
            LocalEngine.Busybox,
            "sleep",
            "600"
        );
        var reason = $"port {port}/tcp of node here is in use by process docker-proxy";

        var id = Assert.NotNull(
            (await _server.Api.DeployAsync(stack, Composes.Web(port, replicas: 1), ct)).DeploymentId
        );
        await _server.WaitUntilAsync(
            token => _server.IsInServiceAsync(stack, token),
            Eventually.WaitTimeout,
            "its task serves",
            ct
        );
        await _server.WaitUntilAsync(
            async token =>
                (await _server.Api.DeploymentAsync(id, token)).Services.Any(s =>
                    s.Blocked?.StartsWith(reason, StringComparison.Ordinal) is true
                ),
            Eventually.WaitTimeout,
            reason,
            ct
        );

        Assert.Equal(DeploymentState.Running, (await _server.Api.DeploymentAsync(id, ct)).State);
        var service = Assert.Single(await _server.Api.GetServicesAsync(stack, ct));
        Assert.Equal("updating", service.State);
        Assert.StartsWith(reason, service.Blocked, StringComparison.Ordinal);
        Assert.Contains((await _server.Api.GetStatusAsync(ct)).Checks, c =>
            c.Name == "published ports" && c.Problem?.Contains($"{port}/tcp", StringComparison.Ordinal) == true
        );

        await HostTool.RunAsync(ct, "docker", "rm", "--force", stack);
        var ended = await _server.WaitForDeploymentAsync(id, Eventually.WaitTimeout, ct);
        await using var caller = new PortCaller(port);
        await caller.WaitUntilAnsweredAsync(3, ct);

        Assert.Equal(DeploymentState.Succeeded, ended.State);
    }

    [Fact]
    public async Task A_later_listener_on_a_published_port_gets_no_traffic_even_after_the_server_is_killed()
    {
        var ct = TestContext.Current.CancellationToken;
        var stack = RandomStack.CreateName("kept");
        var port = Ports.FindFree();
        await _server.DeployAndWaitAsync(stack, Composes.Web(port, replicas: 1), ct);
        using var foreign = new TcpListener(IPAddress.Loopback, port);
        foreign.Start();

        await _server.KillAsync(ct);
        await _server.StartAgainAsync(ct);
        await using var caller = new PortCaller(port);

        // Once the worker has applied a route change, it has checked all of its routes.
        await _server.DeployAndWaitAsync(
            RandomStack.CreateName("later"),
            Composes.Web(Ports.FindFree(), replicas: 1),
            ct
        );
        await caller.WaitUntilAnsweredAsync(3, ct);

        Assert.True(
            caller.Failures.Count == 0,
            string.Join("\n", caller.Failures) + await _server.FormatDiagnosticsAsync("no failures")
        );
        Assert.False(foreign.Pending());
    }

    private static async Task AssertReachesAsync(TcpListener foreign, int port, CancellationToken ct)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, port, ct);
        using var accepted = await foreign.AcceptTcpClientAsync(ct);
        Assert.Equal(
            ((IPEndPoint?)client.Client.LocalEndPoint)?.Port,
            ((IPEndPoint?)accepted.Client.RemoteEndPoint)?.Port
        );
    }
}
