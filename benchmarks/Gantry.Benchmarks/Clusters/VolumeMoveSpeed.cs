using System.Globalization;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;

namespace Gantry.Benchmarks.Clusters;

/// <summary>
/// The outage of a PostgreSQL with 1 GB of tables and light writes while its data goes to another node: with
/// <c>volume move</c>, and with stop, backup, restore and start.
/// </summary>
internal static class VolumeMoveSpeed
{
    private const string Volume = "pg_data";

    /// <summary>pgbench creates 15 MB for each unit.</summary>
    private const int Scale = 70;

    // The client updates a random row ten times a second, and prints the time of each success.
    private const string Compose = $$"""
        services:
          db:
            image: {{ShopImages.Postgres}}
            environment: {POSTGRES_PASSWORD: bench}
            volumes: ["data:/var/lib/postgresql/data"]
            stop_grace_period: 5m
            healthcheck: {test: [CMD, pg_isready, -h, 127.0.0.1, -U, postgres]}
          client:
            image: {{ShopImages.Postgres}}
            environment: {PGPASSWORD: bench, PGCONNECT_TIMEOUT: "2"}
            tmpfs: [/var/lib/postgresql/data]
            stop_signal: SIGKILL
            command:
              - bash
              - -c
              - |
                while sleep 0.1; do
                  psql -qh db -U postgres -c "update pgbench_accounts set abalance = 1 where aid = $$((RANDOM * 200))" 2>/dev/null && echo $$EPOCHREALTIME
                done
        volumes: {data: {} }
        """;

    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(5);

    public static Benchmark Benchmark { get; } =
        new("volume-move", "the outage of PostgreSQL during a move", async (_, ct) => [await MeasureAsync(ct)]);

    private static async Task<Figure> MeasureAsync(CancellationToken ct)
    {
        await using var cluster = await LabCluster.StartAsync(workers: 1, ct);
        await ShopImages.LoadAsync([ShopImages.Postgres], cluster.Lab.Machines, ct);
        await cluster.Server.DeployAndWaitAsync("pg", Compose, ct);
        await RunAsync("exec", "-u", "postgres", "pg_db", "pgbench", "-iqs", $"{Scale}", "postgres");
        await RunAsync("exec", "-u", "postgres", "pg_db", "psql", "-c", "checkpoint");
        var first = (await cluster.Server.Api.GetTasksAsync("pg", all: false, ct)).Single(t => t.Service == "db").Node!;
        var second = cluster.Lab.Machines.Single(m => m.Name != first).Name;

        var moved = await MeasureOutageAsync(() => RunAsync("volume", "move", Volume, "--to", second));

        await RunAsync("volume", "rm", Volume, "--node", first, "-y");
        var backup = Path.Combine(cluster.Server.Folder, "backup.tar");
        var restored = await MeasureOutageAsync(async () =>
        {
            await RunAsync("service", "scale", "pg_db=0");
            await RunAsync("volume", "backup", Volume, backup);
            await RunAsync("volume", "restore", Volume, backup, "--node", first, "--use", "-y");
            await RunAsync("service", "scale", "pg_db=1");
        });

        var name =
            $"outage of PostgreSQL during volume move ({moved:0.0} s), over stop, backup, restore and start ({restored:0.0} s)";
        return new Figure(name, moved / restored, "×", Target.AtMost(0.25));

        async Task<string> RunAsync(params string[] args) =>
            (await cluster.RunGantryAsync(ct, args)).ExpectSuccess().Output;

        // The longest time between two successful writes, in seconds.
        async Task<double> MeasureOutageAsync(Func<Task> change)
        {
            var before = (await WaitForWritesAsync()).Count;
            await change();
            var times = (await WaitForWritesAsync())[(before - 1)..];
            return times.Zip(times.Skip(1), (earlier, later) => later - earlier).Max();
        }

        async Task<List<double>> WaitForWritesAsync()
        {
            var desired = (await ReadWritesAsync()).Count + 10;
            return (
                await Eventually.FindAsync(
                    async _ => await ReadWritesAsync() is var times && times.Count >= desired ? times : null,
                    Deadline,
                    () => cluster.FormatDiagnosticsAsync("the client writes"),
                    ct
                )
            ).Found;
        }

        async Task<List<double>> ReadWritesAsync()
        {
            var (engine, client) = cluster
                .Lab.Machines.SelectMany(m => m.Engine.Running().Select(c => (m.Engine, c)))
                .Single(r => r.c.Slot == "pg_client.1");
            return
            [
                .. (await engine.RunDockerAsync(ct, "logs", client.Id))
                    .Split('\n', StringSplitOptions.RemoveEmptyEntries)
                    .Select(line => double.Parse(line, CultureInfo.InvariantCulture)),
            ];
        }
    }
}
