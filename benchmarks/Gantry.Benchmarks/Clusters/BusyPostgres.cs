using System.Globalization;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;

namespace Gantry.Benchmarks.Clusters;

/// <summary>The stack <c>pg</c>: a PostgreSQL with 1 GB of tables, and a client that updates a random row ten times a second.</summary>
internal sealed class BusyPostgres(LabCluster cluster)
{
    /// <summary>pgbench creates 15 MB for each unit.</summary>
    private const int Scale = 70;

    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(5);

    /// <param name="extension">The value of <c>x-gantry</c> for the database.</param>
    public static string Compose(string image = ShopImages.Postgres, string extension = "{}") =>
        $$"""
            services:
              db:
                image: {{image}}
                environment: {POSTGRES_PASSWORD: bench}
                volumes: ["data:/var/lib/postgresql/data"]
                stop_grace_period: 5m
                healthcheck: {test: [CMD, pg_isready, -h, 127.0.0.1, -U, postgres]}
                x-gantry: {{extension}}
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

    public async Task StartAsync(string compose, CancellationToken ct)
    {
        await ShopImages.LoadAsync([ShopImages.Postgres], cluster.Lab.Machines, ct);
        await cluster.Server.DeployAndWaitAsync("pg", compose, ct);
        await RunAsync(ct, "exec", "-u", "postgres", "pg_db", "pgbench", "-iqs", $"{Scale}", "postgres");
        await RunAsync(ct, "exec", "-u", "postgres", "pg_db", "psql", "-c", "checkpoint");
    }

    /// <summary>Runs a command of Gantry, which must succeed.</summary>
    public async Task RunAsync(CancellationToken ct, params string[] args) =>
        (await cluster.RunGantryAsync(ct, args)).ExpectSuccess();

    /// <returns>The times between two successful writes from just before the change until just after it, in seconds.</returns>
    public async Task<List<double>> MeasureGapsAsync(Func<Task> change, CancellationToken ct)
    {
        var before = (await WaitForWritesAsync(ct)).Count;
        await change();
        var times = (await WaitForWritesAsync(ct))[(before - 1)..];
        return [.. times.Zip(times.Skip(1), (earlier, later) => later - earlier)];
    }

    private async Task<List<double>> WaitForWritesAsync(CancellationToken ct)
    {
        var desired = (await ReadWritesAsync(ct)).Count + 10;
        var (writes, _) = await Eventually.FindAsync(
            async _ => await ReadWritesAsync(ct) is var times && times.Count >= desired ? times : null,
            Deadline,
            () => cluster.FormatDiagnosticsAsync("the client writes"),
            ct
        );
        return writes;
    }

    private async Task<List<double>> ReadWritesAsync(CancellationToken ct)
    {
        var (engine, client) = cluster
            .Lab.Machines.SelectMany(machine =>
                machine.Engine.Running().Select(container => (machine.Engine, container))
            )
            .Single(running => running.container.Slot == "pg_client.1");
        var log = await engine.RunDockerAsync(ct, "logs", client.Id);
        return
        [
            .. log.Split('\n', StringSplitOptions.RemoveEmptyEntries)
                .Select(line => double.Parse(line, CultureInfo.InvariantCulture)),
        ];
    }
}
