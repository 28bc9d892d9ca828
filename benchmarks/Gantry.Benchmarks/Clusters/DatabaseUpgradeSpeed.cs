using Gantry.Benchmarks.Servers;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;

namespace Gantry.Benchmarks.Clusters;

/// <summary>
/// How long a PostgreSQL with 1 GB takes no writes when it gets another image: with the backup that comes first, and in the
/// earlier build, which made none. The pause of that backup counts too.
/// </summary>
internal static class DatabaseUpgradeSpeed
{
    private const int Upgrades = 5;
    private const string Policy = "{backup: {schedule: '0 0 1 1 *'}}";

    /// <summary>The client writes about every 0.15 s. A longer gap is downtime.</summary>
    private const double MinOutageSeconds = 0.4;

    public static Benchmark Benchmark { get; } =
        new("database-upgrade", "the downtime of PostgreSQL in an upgrade with a backup", RunAsync);

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        var ours = await MeasureAsync(ct);
        var before = await GantryBinary.UseAsync(GantryBinary.GetBaseline(IngressSpeed.Baseline), () =>
            MeasureAsync(ct)
        );
        var name = $"downtime with the backup ({ours:0.0} s), over {IngressSpeed.Baseline} without ({before:0.0} s)";
        return [new Figure(name, ours / before, "×", Target.AtMost(1.1))];
    }

    private static async Task<double> MeasureAsync(CancellationToken ct)
    {
        await using var cluster = await LabCluster.StartAsync(workers: 0, ct);
        var database = new BusyPostgres(cluster);
        await database.StartAsync(BusyPostgres.Compose(extension: Policy), ct);
        await database.RunAsync(ct, "backup", "run", "pg_db");

        List<double> downtimes = [];
        for (var upgrade = 1; upgrade <= Upgrades; upgrade++)
        {
            var image = $"{ShopImages.Postgres}.{upgrade}";
            await File.WriteAllTextAsync(
                $"{cluster.ClientFolder}/Dockerfile",
                $"FROM {ShopImages.Postgres}\nENV PATCH={upgrade}\n",
                ct
            );
            await BuildAsync(cluster, image, ct);

            var compose = BusyPostgres.Compose(image, Policy);
            var gaps = await database.MeasureGapsAsync(() => cluster.Server.DeployAndWaitAsync("pg", compose, ct), ct);
            downtimes.Add(gaps.Where(gap => gap >= MinOutageSeconds).Sum());
            // Shows which part is the restart, and which the backup.
            Console.WriteLine(
                string.Join(" + ", gaps.Where(gap => gap >= MinOutageSeconds).Select(gap => $"{gap:0.00}"))
            );
        }

        return Samples.Median(downtimes);
    }

    private static Task<string> BuildAsync(LabCluster cluster, string image, CancellationToken ct) =>
        cluster.ServerMachine.Engine.RunDockerAsync(
            ct,
            "build",
            "-q",
            "--network",
            "none",
            "-t",
            image,
            cluster.ClientFolder
        );
}
