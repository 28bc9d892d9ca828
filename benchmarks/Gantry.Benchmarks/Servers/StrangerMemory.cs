using System.Net;
using System.Net.Sockets;
using System.Text;
using Gantry.Model.Ingress;
using Gantry.SystemTests.Ingress;
using Gantry.SystemTests.Testing;
using Gantry.Testing;

namespace Gantry.Benchmarks.Servers;

/// <summary>How much the peak memory of the server and of the proxy grows for requests that strangers never finish.</summary>
internal static class StrangerMemory
{
    private const int Requests = 200;
    private const int RequestBytes = 900_000;

    /// <summary>Lets a process read what the kernel has accepted for it.</summary>
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(2);

    public static Benchmark Benchmark { get; } =
        new("strangers", "memory for 200 and 2,000 unfinished requests of 900 kB without credentials", RunAsync);

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct) =>
        [
            .. await CompareAsync("server, webhook bodies", run, (build, count) => FloodServerAsync(build, count, ct)),
            .. await CompareAsync("proxy, headers", run, (build, count) => FloodProxyAsync(build, count, ct)),
        ];

    private static async Task<List<Figure>> CompareAsync(
        string subject,
        BenchmarkRun run,
        Func<BenchmarkRun, int, Task<double>> measure
    )
    {
        var before = await measure(run with { Binary = GantryBinary.GetBaseline(IngressSpeed.Baseline) }, Requests);
        List<Figure> figures = [];
        foreach (var count in (int[])[Requests, 10 * Requests])
        {
            var growth = await measure(run, count);
            var name =
                $"{subject}: {count:#,0} ({growth:0} MB), over {Requests} at {IngressSpeed.Baseline} ({before:0} MB)";
            figures.Add(new Figure(name, growth / before, "×", Target.AtMost(0.1)));
        }

        return figures;
    }

    /// <returns>The growth in megabytes.</returns>
    private static async Task<double> FloodServerAsync(BenchmarkRun run, int count, CancellationToken ct)
    {
        await using var server = await BenchServer.StartAsync(run, ct);
        using var handler = new SocketsHttpHandler { UseProxy = false, EnableMultipleHttp2Connections = true };
        handler.SslOptions.RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is not null;
        using var http = new HttpClient(handler)
        {
            BaseAddress = server.Https,
            DefaultRequestVersion = HttpVersion.Version20,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        (await http.GetAsync("/v1/nodes", ct)).Dispose();
        var before = ProcessMemory.ReadMegabytes(server.ProcessId, "VmRSS");

        using var ended = CancellationTokenSource.CreateLinkedTokenSource(ct);
        List<Task> requests = [];
        for (var sent = 0; sent < count; sent++)
        {
            var body = new UnfinishedContent(RequestBytes, new TaskCompletionSource().Task)
            {
                Headers = { { "X-Hub-Signature-256", "sha256=0" } },
            };
#pragma warning disable CA2025 // The requests are awaited below.
            requests.Add(http.PostAsync("/v1/stacks/shop/redeploy?key=unknown", body, ended.Token));
#pragma warning restore CA2025
            await Task.WhenAny(body.Sent, requests[^1]);
        }

        await Task.Delay(SettleTime, run.Time, ct);
        var growth = ProcessMemory.ReadMegabytes(server.ProcessId, "VmHWM") - before;
        await ended.CancelAsync();
        await Task.WhenAll(requests).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return growth;
    }

    /// <returns>The growth in megabytes.</returns>
    private static async Task<double> FloodProxyAsync(BenchmarkRun run, int count, CancellationToken ct)
    {
        var folder = Directory.CreateTempSubdirectory("gb-strangers-");
        List<Socket> clients = [];
        try
        {
            using var tasks = new AnsweringTasks(1);
            var config = new IngressConfig([
                new("bench", "web", [new IngressRoute(tasks.Port)], [tasks.GetAddress(0)]),
            ]);
            var port = Ports.FindFree();
            await using var proxy = await ProxyProcess.StartGantryAsync(
                run.Binary,
                folder,
                config,
                (port, Ports.FindFree()),
                ct
            );
            var process = proxy.FindChild();
            var before = ProcessMemory.ReadMegabytes(process, "VmRSS");
            var request = Encoding.ASCII.GetBytes($"GET / HTTP/1.1\r\nX-Large: {new string('a', RequestBytes)}");
            while (clients.Count < count)
            {
                clients.Add(new Socket(SocketType.Stream, ProtocolType.Tcp));
                await clients[^1].ConnectAsync(IPAddress.Loopback, port, ct);
                await ((Task)clients[^1].SendAsync(request, ct).AsTask()).ConfigureAwait(
                    ConfigureAwaitOptions.SuppressThrowing
                );
            }

            await Task.Delay(SettleTime, run.Time, ct);
            return ProcessMemory.ReadMegabytes(process, "VmHWM") - before;
        }
        finally
        {
            clients.ForEach(client => client.Dispose());
            folder.Delete(recursive: true);
        }
    }
}
