using System.Net.Sockets;
using System.Net.WebSockets;
using Gantry.Client.Routes;
using Gantry.SystemTests.Testing;
using Gantry.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Setup;

/// <summary>Tests that stopping and starting the server does not affect running containers.</summary>
[MostlyWaits]
public sealed class StartAndStopTests(LocalEngine engine)
{
    [Fact]
    public async Task The_server_stops_on_SIGTERM_and_leaves_containers_running()
    {
        var ct = TestContext.Current.CancellationToken;
        var stack = RandomStack.CreateName("web");
        await using var server = await ServerProcess.StartAsync(engine, ct);
        await server.DeployAndWaitAsync(stack, Composes.Web(Ports.FindFree(), replicas: 2), ct);
        var before = await server.Cluster.GetStartTimesAsync(stack, ct);

        var (exitCode, _) = await server.TerminateAsync(ct);
        await server.StartAgainAsync(ct);

        Assert.Equal(0, exitCode);
        Assert.Equal(before, await server.Cluster.GetStartTimesAsync(stack, ct));
        Assert.Equal(2, before.Count);
    }

    [Fact]
    public async Task The_server_ignores_settings_files_of_other_programs_in_its_working_directory()
    {
        var ct = TestContext.Current.CancellationToken;
        var folder = Directory.CreateTempSubdirectory("gc-");
        try
        {
            var port = Ports.FindFree();
            await File.WriteAllTextAsync(
                Path.Combine(folder.FullName, "appsettings.json"),
                """{"Kestrel":{"Limits":{"MaxRequestBodySize":1},"Endpoints":{"Plain":{"Url":"http://127.0.0.1:PORT"}}}}""".Replace(
                    "PORT",
                    $"{port}",
                    StringComparison.Ordinal
                ),
                ct
            );
            await using var server = await ServerProcess.StartAsync(
                new ServerPlace(engine.Engine, engine.Address.SocketPath) { WorkingDirectory = folder.FullName },
                ct
            );

            await server.DeployAndWaitAsync(
                RandomStack.CreateName("web"),
                Composes.Shell("sleep 3600", "stop_signal: SIGKILL"),
                ct
            );

            using var caller = new TcpClient();
            await Assert.ThrowsAsync<SocketException>(() => caller.ConnectAsync("127.0.0.1", port, ct).AsTask());
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task The_server_stops_while_log_exec_and_watch_streams_are_open()
    {
        var ct = TestContext.Current.CancellationToken;
        var stack = RandomStack.CreateName("held");
        await using var server = await ServerProcess.StartAsync(engine, ct);
        await server.DeployAndWaitAsync(
            stack,
            Composes.Shell("while true; do echo line; sleep 0.1; done", "stop_signal: SIGKILL"),
            ct
        );
        using var watch = await server.Api.OpenAsync(TaskApi.List.WithQuery("watch", true), ct);
        using var logs = await server.Api.OpenAsync(
            ServiceApi.ReadLogs.Bind($"{stack}_main").WithQuery("follow", true),
            ct
        );
        using var lines = new StreamReader(await logs.Content.ReadAsStreamAsync(ct));
        await lines.ReadLineAsync(ct);
        using var command = await server.Api.ExecAsync($"{stack}_main.1", ["sh", "-c", "echo begun; sleep 600"], ct);
        var begun = await command.ReceiveAsync(new byte[100], ct);

        var (exitCode, _) = await server.TerminateAsync(ct);

        Assert.Equal(WebSocketMessageType.Binary, begun.MessageType);
        Assert.Equal(0, exitCode);
    }

    [Fact]
    public async Task A_killed_server_causes_no_outage_and_adopts_its_containers_on_restart()
    {
        var ct = TestContext.Current.CancellationToken;
        var stack = RandomStack.CreateName("web");
        var port = Ports.FindFree();
        await using var server = await ServerProcess.StartAsync(engine, ct);
        await server.DeployAndWaitAsync(stack, Composes.Web(port, replicas: 3), ct);
        var before = await server.Cluster.GetStartTimesAsync(stack, ct);
        await using var caller = new PortCaller(port);

        await server.KillAsync(ct);
        await caller.WaitUntilAnsweredAsync(10, ct);
        await server.StartAgainAsync(ct);
        await server.WaitUntilAsync(
            token => server.IsInServiceAsync(stack, token),
            Eventually.WaitTimeout,
            "web runs after the restart",
            ct
        );
        await caller.WaitUntilAnsweredAsync(20, ct);

        Assert.Equal(before, await server.Cluster.GetStartTimesAsync(stack, ct));
        Assert.True(
            caller.Failures.Count == 0,
            await server.FormatDiagnosticsAsync($"The published port failed: {string.Join("; ", caller.Failures)}")
        );
    }

    [Fact]
    public async Task DNS_names_resolve_again_after_a_killed_server_restarts()
    {
        var ct = TestContext.Current.CancellationToken;
        var stack = RandomStack.CreateName("names");
        await using var server = await ServerProcess.StartAsync(engine, ct);
        await server.DeployAndWaitAsync(stack, Composes.Sleeper(replicas: 2), ct);
        var asker = (await server.Cluster.GetRunningAsync(stack, ct))[0];
        await server.WaitUntilAsync(
            token => ResolvesAsync(asker.Id, token),
            Eventually.WaitTimeout,
            "the name 'main' resolves at first",
            ct
        );

        await server.KillAsync(ct);
        await server.StartAgainAsync(ct);

        await server.WaitUntilAsync(
            token => ResolvesAsync(asker.Id, token),
            Eventually.WaitTimeout,
            "the name 'main' resolves again",
            ct
        );
    }

    private static async Task<bool> ResolvesAsync(string container, CancellationToken ct)
    {
        var (exitCode, _, _) = await HostTool.TryRunAsync(
            ct,
            "docker",
            "exec",
            container,
            "nslookup",
            "-type=a",
            "main"
        );
        return exitCode == 0;
    }
}
