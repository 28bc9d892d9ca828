using System.Net;
using System.Net.Sockets;
using System.Text;
using Gantry.Client.Routes;
using Gantry.Model.Deployments;

namespace Gantry.Benchmarks.Servers;

/// <summary>
/// Requests that clients lose while their service is updated ten times in a row, and how soon a failed release is
/// undone.
/// </summary>
internal static class ReleaseSpeed
{
    private const string Stack = "bench-release";
    private const int Replicas = 4;
    private const int Updates = 10;
    private const int Failures = 5;
    private const int Clients = 10;

    /// <summary>The request interval of each client. Together they send 500 requests per second.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(20);

    public static Benchmark Benchmark { get; } =
        new(
            "release",
            "requests lost during ten updates under 500 requests a second, and how soon a bad version is undone",
            RunAsync
        );

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        await using var server = await BenchServer.StartAsync(run, ct);
        var port = BenchServer.FreePorts(1)[0];
        await DeployAsync(server, port, "1", ct);

        using var updated = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var clients = Enumerable
            .Range(0, Clients)
            .Select(_ => Task.Run(() => SendRequestsAsync(port, run.Time, updated.Token), ct))
            .ToList();
        var begin = run.Time.GetTimestamp();
        for (var update = 0; update < Updates; update++)
            await DeployAsync(server, port, $"{update + 2}", ct);
        var elapsed = run.Time.GetElapsedTime(begin);
        await updated.CancelAsync();
        var (requested, lost) = (await Task.WhenAll(clients)).Aggregate((Asked: 0, Lost: 0), (sum, one) =>
            (sum.Asked + one.Asked, sum.Lost + one.Lost)
        );
        Console.WriteLine(
            $"   {requested:#,0} requests, {requested / elapsed.TotalSeconds:0} a second, during {Updates} updates of {elapsed.TotalSeconds / Updates:0.0} s"
        );

        var undone = new List<double>();
        for (var failure = 0; failure < Failures; failure++)
            undone.Add((await DeployAsync(server, port, "bad", ct)).TotalSeconds);
        await server.RemoveAsync(Stack, ct);
        return
        [
            new Figure($"requests lost of {requested:#,0} during ten updates", lost, "", Target.AtMost(0)),
            new Figure(
                "a version that does not start: from the request until the old one serves alone, slowest of five",
                undone.Max(),
                "s",
                Target.AtMost(7)
            ),
        ];
    }

    /// <returns>How long it took until the new version was live, or the deployment had failed.</returns>
    private static async Task<TimeSpan> DeployAsync(BenchServer server, int port, string version, CancellationToken ct)
    {
        var begin = TimeProvider.System.GetTimestamp();
        await server.DeployAsync(
            Stack,
            $$"""
            services:
              web:
                image: busybox:1.36
                init: true
                command: [sh, -ec, "test {{version}} != bad; mkdir /www; echo {{version}} > /www/index.html; exec httpd -f -p 8080 -h /www"]
                ports: ["127.0.0.1:{{port}}:8080"]
                healthcheck: {test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:8080/"], interval: 1s, timeout: 10s}
                deploy: {replicas: {{Replicas}}}
            """,
            ct
        );
        await server.WaitUntilAsync(
            async token =>
                (await server.CallAsync(DeploymentApi.List.WithQuery("stack", Stack), token)).Items[0]
                    is not { State: DeploymentState.Running, LiveAt: null },
            ct
        );
        return TimeProvider.System.GetElapsedTime(begin);
    }

    /// <summary>Each request uses a new connection.</summary>
    private static async Task<(int Asked, int Lost)> SendRequestsAsync(
        int port,
        TimeProvider time,
        CancellationToken ct
    )
    {
        var (requested, lost) = (0, 0);
        using var throttle = new PeriodicTimer(Interval, time);
        var request = "GET / HTTP/1.0\r\n\r\n"u8.ToArray();
        while (!ct.IsCancellationRequested)
        {
            requested++;
            try
            {
                using var client = new TcpClient();
                await client.ConnectAsync(IPAddress.Loopback, port, CancellationToken.None);
                var stream = client.GetStream();
                await stream.WriteAsync(request, CancellationToken.None);
                using var reader = new StreamReader(stream, Encoding.ASCII);
                if (!(await reader.ReadToEndAsync(CancellationToken.None)).Contains("200 OK", StringComparison.Ordinal))
                    lost++;
            }
            catch (Exception ex) when (ex is IOException or SocketException)
            {
                lost++;
            }

            await throttle.WaitForNextTickAsync(CancellationToken.None);
        }

        return (requested, lost);
    }
}
