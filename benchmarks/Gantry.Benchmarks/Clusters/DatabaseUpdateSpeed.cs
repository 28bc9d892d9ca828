using System.Globalization;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;

namespace Gantry.Benchmarks.Clusters;

/// <summary>
/// How long a single PostgreSQL refuses new clients in an update while one stays connected. With <c>drain: 5s</c>, Gantry
/// does what it did by default before.
/// </summary>
internal static class DatabaseUpdateSpeed
{
    private const int Updates = 3;

    // Keeps one connection, opens others, and prints the length of each outage in seconds.
    private const string Client = """
        import psycopg2, time
        connect = lambda: psycopg2.connect(host='db', user='postgres', password='bench', connect_timeout=2)
        pool, is_up, last = None, False, time.monotonic()
        while True:
            try:
                connect().close()
                if not is_up:
                    pool, is_up = connect(), True
                    print(time.monotonic() - last, flush=True)
                last = time.monotonic()
            except psycopg2.Error:
                is_up = False
            time.sleep(0.02)
        """;

    public static Benchmark Benchmark { get; } =
        new("database-update", "the outage of a single PostgreSQL in an update", RunAsync);

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        await using var cluster = await LabCluster.StartAsync(workers: 0, ct);
        await ShopImages.LoadAsync([ShopImages.Postgres], cluster.Lab.Machines, ct);
        var (now, before) = (
            await MeasureAsync(cluster, "now", "", ct),
            await MeasureAsync(cluster, "before", "drain: 5s", ct)
        );
        return
        [
            new Figure(
                $"new clients are refused ({now:0.0} s), over an update that drains ({before:0.0} s)",
                now / before,
                "×",
                Target.AtMost(0.35)
            ),
        ];
    }

    private static async Task<double> MeasureAsync(
        LabCluster cluster,
        string stack,
        string release,
        CancellationToken ct
    )
    {
        await cluster.Server.DeployAndWaitAsync(
            stack,
            $$"""
            services:
              db:
                image: {{ShopImages.Postgres}}
                environment: {POSTGRES_PASSWORD: bench}
                healthcheck: {test: [CMD, pg_isready, -h, 127.0.0.1, -U, postgres]}
                x-gantry: {release: { {{release}} } }
              client:
                image: {{ShopImages.Postgres}}
                command: [python3, -c, "{{Client.ReplaceLineEndings(@"\n")}}"]
            """,
            ct
        );
        List<double> outages = [];
        for (var update = 0; update < Updates; update++)
        {
            var before = await ReadOutagesAsync();
            (await cluster.RunGantryAsync(ct, "service", "restart", $"{stack}_db")).ExpectSuccess();
            outages.Add(await ReadOutagesAsync(before) - before);
        }

        (await cluster.RunGantryAsync(ct, "stack", "rm", stack, "--yes")).ExpectSuccess();
        return Samples.Median(outages);

        async Task<double> ReadOutagesAsync(double above = 0)
        {
            var (client, total) = (cluster.Running().Single(container => container.Slot == $"{stack}_client.1"), 0.0);
            await Eventually.HoldsAsync(
                async token =>
                {
                    var log = await cluster.ServerMachine.Engine.RunDockerAsync(token, "logs", client.Id);
                    total = log.Split('\n', StringSplitOptions.RemoveEmptyEntries)
                        .Sum(line => double.Parse(line, CultureInfo.InvariantCulture));
                    return total > above;
                },
                Eventually.WaitTimeout,
                () => Task.FromResult("the client has connected"),
                ct
            );
            return total;
        }
    }
}
