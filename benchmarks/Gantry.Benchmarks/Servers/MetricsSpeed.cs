using Gantry.Model.Api;

namespace Gantry.Benchmarks.Servers;

/// <summary>
/// Scrapes this build and the last one with a hand-written exporter in turn. The tasks wait for a node, so the earlier
/// build has no series for each of them, and the store changes before each scrape.
/// </summary>
internal static class MetricsSpeed
{
    private const int Services = 100;
    private const int Replicas = 100;
    private const int Rounds = 200;

    public static Benchmark Benchmark { get; } =
        new("metrics", "/metrics with 10,000 tasks, over the hand-written exporter", RunAsync);

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        var binary = Environment.GetEnvironmentVariable("GANTRY_EARLIER")
            ?? throw new InvalidOperationException("Run it with ./dev bench metrics.");
        await using var current = await BenchServer.StartAsync(run, ct);
        await using var earlier = await BenchServer.StartAsync(run with { Binary = binary }, ct);
        await DeployAsync(current, ct);
        await DeployAsync(earlier, ct);

        using var http = new HttpClient();
        var (ours, theirs) = (new List<double>(), new List<double>());
        for (var round = 0; round < Rounds; round++)
        {
            ours.Add(await ScrapeAsync(current, round));
            theirs.Add(await ScrapeAsync(earlier, round));
        }

        Console.WriteLine($"   {Samples.Median(ours):0.0} ms and {Samples.Median(theirs):0.0} ms");
        return
        [
            new Figure(
                "a scrape, over the hand-written exporter",
                Samples.Median(ours) / Samples.Median(theirs),
                Bound.AtMost,
                1.5,
                "×"
            ),
        ];

        async Task<double> ScrapeAsync(BenchServer server, int round)
        {
            using var value = new StringContent("""{"value":"eA=="}""", System.Text.Encoding.UTF8, "application/json");
            (await server.Http.PutAsync($"/v1/configs/c{round}", value, ct)).EnsureSuccessStatusCode().Dispose();
            await Task.Delay(TimeSpan.FromMilliseconds(20), run.Time, ct);
            var start = run.Time.GetTimestamp();
            await http.GetByteArrayAsync(new Uri(server.Telemetry, "/metrics"), ct);
            return run.Time.GetElapsedTime(start).TotalMilliseconds;
        }
    }

    private static async Task DeployAsync(BenchServer server, CancellationToken ct)
    {
        const string Placement = "placement: {constraints: [node.labels.none == a]}";
        var services = Enumerable
            .Range(0, Services)
            .Select(i =>
                $"s{i}: {{image: {Sleeper.Image}, network_mode: none, deploy: {{replicas: {Replicas}, {Placement}}}}}"
            );
        await server.DeployAsync("bench-metrics", $"services: {{{string.Join(", ", services)}}}", ct);
        await server.WaitUntilAsync(
            async token =>
                (await server.GetAsync("/v1/tasks", ApiJsonContext.Default.ListResponseTaskItem, token)).Items.Count
                == Services * Replicas,
            ct
        );
    }
}
