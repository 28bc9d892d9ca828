using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Stacks;
using Gantry.SystemTests.Testing;
using Gantry.Worker.Networking;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.Benchmarks.Servers;

/// <summary>The published <c>gantry server</c> on the local engine, with data, socket and ports of its own.</summary>
internal sealed partial class BenchServer : IAsyncDisposable
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(10);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gb-");
    private readonly TimeProvider _time;
    private readonly Process _process;
    private readonly long _begin;

    private BenchServer(BenchmarkRun run)
    {
        _time = run.Time;
        _begin = _time.GetTimestamp();
        var ports = FreePorts(2);
        Https = new Uri($"https://127.0.0.1:{ports[0]}");
        Telemetry = new Uri($"http://127.0.0.1:{ports[1]}");
        Http = new HttpClient(UnixSocketHttp.CreateHandler(SocketPath))
        {
            BaseAddress = new Uri("http://gantry"),
            Timeout = WaitTimeout,
        };
        var start = new ProcessStartInfo(
            run.Binary,
            [
                "server",
                "--data-dir",
                Path.Combine(_folder.FullName, "data"),
                "--socket",
                SocketPath,
                "--api-listen",
                $"127.0.0.1:{ports[0]}",
                "--telemetry-listen",
                $"127.0.0.1:{ports[1]}",
                "--dns-listen",
                "off",
                "--advertise",
                "127.0.0.1",
                "--name",
                "bench",
            ]
        )
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment["GANTRY_CONFIG"] = ConfigPath;
        _process = Process.Start(start) ?? throw new InvalidOperationException($"{run.Binary} did not start.");
        _process.OutputDataReceived += (_, _) => { };
        _process.ErrorDataReceived += (_, _) => { };
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public HttpClient Http { get; }

    public Uri Https { get; }

    public Uri Telemetry { get; }

    public int ProcessId => _process.Id;

    /// <summary>VmRSS.</summary>
    public double ResidentMegabytes
    {
        get
        {
            _process.Refresh();
            return _process.WorkingSet64 / 1_048_576.0;
        }
    }

    public string SocketPath => Path.Combine(_folder.FullName, "s");

    public string ConfigPath => Path.Combine(_folder.FullName, "config.yaml");

    /// <summary>From the start of the process to its first answer.</summary>
    public TimeSpan AnsweredAfter { get; private set; }

    /// <summary>The cluster ID, which identifies this server's objects on the engine.</summary>
    public string ClusterId { get; private set; } = "";

    /// <returns>A server that answers and whose node is ready.</returns>
    public static async Task<BenchServer> StartAsync(BenchmarkRun run, CancellationToken ct)
    {
        var server = new BenchServer(run);
        try
        {
            await server.WaitUntilAsync(server.IsReadyAsync, ct);
            server.ClusterId = (await server.CallAsync(ClusterApi.GetServer, ct)).ClusterId;
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    /// <summary>Returns the administrator's token.</summary>
    public string ReadToken() => TokenLine().Match(File.ReadAllText(ConfigPath)).Groups[1].Value;

    public Task<T> CallAsync<T>(ApiRequest<T> request, CancellationToken ct) =>
        new GantryClient(Http, _time).CallAsync(request, ct);

    public async Task DeployAsync(string stack, string compose, CancellationToken ct)
    {
        var bundle = new Bundle([new BundleFile("compose.yaml", compose)], [], new Dictionary<string, string>(), [])
        {
            ProjectDirectory = "/project",
        };
        await CallAsync(StackApi.Deploy.Bind(stack, new(bundle)), ct);
    }

    /// <summary>Removes the stack and waits until it is gone.</summary>
    public async Task RemoveAsync(string stack, CancellationToken ct)
    {
        await CallAsync(StackApi.Remove.Bind(stack), ct);
        await WaitUntilAsync(
            async token => (await CallAsync(StackApi.List, token)).Items.All(s => s.Name != stack),
            ct
        );
    }

    public async Task WaitUntilAsync(Func<CancellationToken, Task<bool>> condition, CancellationToken ct)
    {
        using var timeoutCts = new CancellationTokenSource(WaitTimeout, _time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, timeoutCts.Token);
        while (!await condition(linkedCts.Token))
            await Task.Delay(Pause, _time, linkedCts.Token);
    }

    /// <summary>Sends SIGTERM and waits for the exit.</summary>
    public async Task StopAsync()
    {
        if (_process.HasExited)
            return;
        using var terminate = Process.Start("kill", ["-TERM", $"{_process.Id}"]);
        await _process.WaitForExitAsync();
    }

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await StopAsync();
        _process.Dispose();
        _folder.Delete(recursive: true);

        // Port rules outlive their server; this one does not come back.
        if (ClusterId.Length > 0)
            await new PortRouteReconciler(
                ClusterId[..Model.Ids.RandomId.ShownLength],
                NullLogger<PortRouteReconciler>.Instance
            ).RemoveAllAsync(CancellationToken.None);
    }

    public static List<int> FreePorts(int count)
    {
        var holders = Enumerable.Range(0, count).Select(_ => new TcpListener(IPAddress.Loopback, 0)).ToList();
        holders.ForEach(h => h.Start());
        List<int> ports = [.. holders.Select(h => ((IPEndPoint)h.LocalEndpoint).Port)];
        holders.ForEach(h => h.Dispose());
        return ports;
    }

    private async Task<bool> IsReadyAsync(CancellationToken ct)
    {
        try
        {
            if (AnsweredAfter == TimeSpan.Zero)
            {
                await CallAsync(ClusterApi.GetServer, ct);
                AnsweredAfter = _time.GetElapsedTime(_begin);
            }

            return (await CallAsync(NodeApi.List, ct)).Items is [{ State: Model.Nodes.NodeState.Ready }];
        }
        catch (ApiException)
        {
            // It does not listen yet.
            return _process.HasExited
                ? throw new InvalidOperationException($"The server ended with exit code {_process.ExitCode}.")
                : false;
        }
    }

    [GeneratedRegex(@"token:\s*""?([^\s""]+)")]
    private static partial Regex TokenLine();
}
