using System.Net;
using System.Net.Sockets;
using System.Text;
using Gantry.Model.Services;
using Gantry.Testing;
using Gantry.Testing.Engine;
using Gantry.Testing.Machine;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Docker.Wire;
using Gantry.Worker.Probes;

namespace Gantry.UnitTests.Worker.Probes;

public sealed class ProbeRunnerTests : IDisposable
{
    private readonly ManualTime _time = new();
    private readonly SimulatedEngine _engine;
    private readonly ProbeRunner _probeRunner;
    private readonly TcpListener _listener = new(IPAddress.Loopback, port: 0);

    public ProbeRunnerTests()
    {
        _engine = new SimulatedEngine(_time, "n1");
        _probeRunner = new ProbeRunner(_engine, new ScriptedHostNetwork(), _time);
        _listener.Start();
    }

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    [Theory]
    [InlineData("200 OK", true)]
    [InlineData("204 No Content", true)]
    [InlineData("302 Found\r\nLocation: http://127.0.0.1:1/", true)]
    [InlineData("404 Not Found", false)]
    [InlineData("503 Service Unavailable", false)]
    public async Task An_http_probe_passes_on_2xx_and_3xx_and_follows_no_redirect(string status, bool passes)
    {
        var serving = ServeAsync($"HTTP/1.1 {status}\r\nContent-Length: 0\r\n\r\n");

        var result = await ProbeAsync(new HealthProbe(HealthProbeType.Http, Port, "/health?deep=1"));

        Assert.Equal(passes, result.HasPassed);
        Assert.StartsWith("GET /health?deep=1 HTTP/1.1", await serving, StringComparison.Ordinal);
        if (!passes)
            Assert.Equal($"HTTP {status}", result.Output);
    }

    [Fact]
    public async Task At_most_four_kilobytes_of_a_failing_response_are_read()
    {
        // A body that never ends: reading all of it would never return.
        var serving = ServeAsync("HTTP/1.1 500 Oops\r\nConnection: close\r\n\r\n" + new string('x', 100_000));

        var result = await ProbeAsync(new HealthProbe(HealthProbeType.Http, Port));

        Assert.StartsWith("HTTP 500 Oops\nxxx", result.Output, StringComparison.Ordinal);
        Assert.InRange(result.Output.Length, 4000, ProbeResult.OutputLimitBytes);
        await Task.WhenAny(serving);
    }

    [Fact]
    public async Task A_probe_fails_on_timeout()
    {
        var asking = ProbeAsync(new HealthProbe(HealthProbeType.Http, Port) { Timeout = TimeSpan.FromSeconds(2) });
        using var client = await _listener.AcceptTcpClientAsync(Ct);

        _time.Advance(TimeSpan.FromSeconds(2));

        Assert.Contains("within 2 s", (await asking).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_tcp_probe_passes_when_the_port_is_listening()
    {
        Assert.True((await ProbeAsync(new HealthProbe(HealthProbeType.Tcp, Port))).HasPassed);

        // A closed listener would live on in the child processes that other tests are starting.
        using var unused = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        unused.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var port = ((IPEndPoint)unused.LocalEndPoint!).Port;

        var rejected = await ProbeAsync(new HealthProbe(HealthProbeType.Tcp, port));

        Assert.False(rejected.HasPassed);
        Assert.Contains("refused", rejected.Output);
    }

    [Fact]
    public async Task A_container_without_an_address_is_not_ready()
    {
        var result = await _probeRunner.RunAsync(
            new HealthProbe(HealthProbeType.Http, Port),
            await ContainerAsync(),
            address: null,
            Ct
        );

        Assert.False(result.HasPassed);
        Wording.Check(result.Output);
    }

    [Fact]
    public async Task A_path_that_forms_an_invalid_URL_fails_the_probe_without_a_crash() =>
        Assert.False((await ProbeAsync(new HealthProbe(HealthProbeType.Http, Port, "@x:y/"))).HasPassed);

    [Fact]
    public async Task A_command_passes_with_exit_code_0_and_otherwise_reports_its_output()
    {
        Assert.True((await ProbeAsync(new HealthProbe(HealthProbeType.Command, Command: ["true"]))).HasPassed);

        var failed = await ProbeAsync(new HealthProbe(HealthProbeType.Command, Command: ["check", "--all"]));

        Assert.Equal((false, "Exit code 3\ncheck --all: no"), (failed.HasPassed, failed.Output));
    }

    [Fact]
    public async Task An_unreachable_engine_makes_a_probe_inconclusive()
    {
        var container = await ContainerAsync();
        _engine.GoDown(withContainers: false);

        var result = await _probeRunner.RunAsync(
            new HealthProbe(HealthProbeType.Command, Command: ["true"]),
            container,
            address: null,
            Ct
        );

        Assert.Null(result.HasPassed);
    }

    public void Dispose()
    {
        _probeRunner.Dispose();
        _listener.Dispose();
    }

    private async Task<ProbeResult> ProbeAsync(HealthProbe probe) =>
        await _probeRunner.RunAsync(probe, await ContainerAsync(), $"{IPAddress.Loopback}", Ct);

    private async Task<ObservedTaskContainer> ContainerAsync()
    {
        const string Name = "probed";
        if ((await _engine.Containers.ListAsync(EngineObjectFilter.None, all: true, Ct)).Count == 0)
        {
            _engine.AddLocalImage(
                "app:1",
                new SimulatedImage
                {
                    Exec = command =>
                        command[0] == "true"
                            ? new SimulatedCommandResult(0, "")
                            : new SimulatedCommandResult(3, $"{string.Join(' ', command)}: no\n"),
                }
            );
            await _engine.Containers.CreateAsync(
                Name,
                new CreateContainerRequest { Image = "app:1" },
                platform: null,
                Ct
            );
            await _engine.Containers.StartAsync(Name, Ct);
        }

        return ObservedTaskContainer.From(await _engine.Containers.InspectAsync(Name, Ct));
    }

    /// <returns>The request's first lines.</returns>
    private async Task<string> ServeAsync(string answer)
    {
        using var client = await _listener.AcceptTcpClientAsync(Ct);
        var stream = client.GetStream();
        var buffer = new byte[2048];
        var count = await stream.ReadAsync(buffer, Ct);
        await stream.WriteAsync(Encoding.ASCII.GetBytes(answer), Ct);
        return Encoding.ASCII.GetString(buffer, 0, count);
    }
}
