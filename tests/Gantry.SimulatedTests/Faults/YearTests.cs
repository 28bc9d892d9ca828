using System.Globalization;
using Gantry.Backup.Archive;
using Gantry.SimulatedTests.Backups;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing;
using Gantry.Testing.Engine;
using Gantry.Worker.Docker;

namespace Gantry.SimulatedTests.Faults;

/// <summary>
/// A deploy, a backup and a job each day, and a fault each week, after which nobody runs a command to repair it. The
/// manager never restarts. <c>GANTRY_DAYS</c> sets another length than a year.
/// </summary>
[Trait(Tier.Name, Tier.Release)]
public sealed class YearTests
{
    private const int FaultKinds = 6;

    /// <summary>The kind of the store's audit archives, which are kept for longer than a year.</summary>
    private const int AuditArchive = 30;

    private static readonly int Days = int.Parse(
        Environment.GetEnvironmentVariable("GANTRY_DAYS") ?? "365",
        CultureInfo.InvariantCulture
    );

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_cluster_stays_well_for_a_year_and_what_it_keeps_levels_off()
    {
        await using var shop = await Shop.StartAsync("{backup: {schedule: '@daily'}}", nodes: 3);
        var cluster = shop.Cluster;
        await using var alerts = await AlertReceiver.StartAsync(cluster);
        cluster.WriteFile("key", await shop.RunAsync("backup key"));
        List<Dictionary<string, int>> weeks = [];

        await DeployAsync(cluster, day: 0);
        for (var day = 1; day <= Days; day++)
        {
            await RunDayAsync(shop, day);
            if (day % 7 != 0)
                continue;
            Assert.Empty(alerts.Open);
            weeks.Add(await CountAsync(cluster));
            await Console.Error.WriteLineAsync(
                $"day {day}: {string.Join(", ", weeks[^1].Select(count => $"{count.Key} {count.Value}"))}"
            );
            await DisturbAsync(cluster, week: day / 7);
        }

        Assert.All(weeks[^1].Keys, name =>
            Assert.False(KeepsGrowing([.. weeks.Select(week => week.GetValueOrDefault(name))]), name)
        );
    }

    // What grows steadily is half as large again after the last third.
    private static bool KeepsGrowing(int[] counts) =>
        counts[^(counts.Length / 3)..].Max() > (1.2 * counts[..^(counts.Length / 3)].Max()) + 2;

    private static async Task RunDayAsync(Shop shop, int day)
    {
        var cluster = shop.Cluster;
        var (database, runs) = (cluster.RunningContainers("shop_db").Single(), CountJobRuns(cluster));
        shop.Write($"day {day}", database.Node);

        await cluster.SkipAsync(TimeSpan.FromDays(1));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));
        await DeployAsync(cluster, day);

        var newest = (await shop.ListBackupsAsync()).MaxBy(backup => backup.CreatedAt)!;
        Assert.True(
            cluster.Time.Clock.GetUtcNow() - newest.CreatedAt < TimeSpan.FromDays(1),
            $"Day {day} has no backup."
        );
        Assert.True(CountJobRuns(cluster) > runs, $"Day {day} has no run of the job.");
        Assert.Equal(database.Id, cluster.RunningContainers("shop_db").Single().Id);
        Assert.Equal(
            [$"{day}", $"{day}"],
            cluster.RunningContainers("site_web").Select(web => web.ReadFile("/conf/day"))
        );
        Assert.Empty(await cluster.ListConditionsAsync());
    }

    private static int CountJobRuns(TestCluster cluster) =>
        cluster.History.Count(container => container is { Service: "site_report", IsRunning: true });

    private static async Task DeployAsync(TestCluster cluster, int day)
    {
        cluster.AddImage($"web:{day}", _ => new SimulatedImage { Output = [$"version {day}"] });
        cluster.WriteFile("conf/day", $"{day}");
        cluster.WriteFile("password", $"password of day {day}");
        await cluster.DeployAsync(
            "site",
            $$$"""
            services:
              web:
                image: "web:{{{day}}}"
                volumes: ["./conf:/conf:ro"]
                secrets: [password]
                deploy: {replicas: 2}
                x-gantry: {ingress: {host: site.test, port: 80, tls: internal}}
              report: {image: "sim:exit-0-after-1s", x-gantry: {cron: {schedule: "@daily"}} }
            secrets: {password: {file: ./password}}
            """
        );
    }

    private static async Task DisturbAsync(TestCluster cluster, int week)
    {
        var database = cluster.RunningContainers("shop_db").Single();
        var (home, other) = (database.Node, cluster.Nodes.Skip(1).First(node => node != database.Node));
        var victim = week / FaultKinds % 2 == 0 ? home : other;
        var outage = TimeSpan.FromMinutes(2);
        switch (week % FaultKinds)
        {
            case 0:
                victim.PowerOff();
                await cluster.AdvanceAsync(outage);
                await victim.StartAsync();
                break;
            case 1:
                victim.Disconnect();
                await cluster.AdvanceAsync(outage);
                victim.Reconnect();
                break;
            case 2:
                victim.Kill();
                await victim.StartAsync();
                break;
            case 3:
                await victim.RestartEngineAsync();
                break;
            case 4:
                database.Exit(1);
                break;
            default:
                await cluster.RunAsync($"volume move shop_data --to {other}");
                break;
        }

        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
    }

    /// <summary>Counts what is in the store, in the data directories and in the engines.</summary>
    private static async Task<Dictionary<string, int>> CountAsync(TestCluster cluster)
    {
        var store = (await cluster.BackUpAsync()).Decrypt(RecoveryKey.ReadFile(cluster.GetClientPath("key")));
        List<string> things =
        [
            .. store.Objects.Where(stored => stored.Kind != AuditArchive).Select(stored => $"kind {stored.Kind}"),
            .. store.Events.Select(_ => "commits with events"),
        ];
        foreach (var node in cluster.Nodes)
        {
            var (data, engine) = (node.Settings.DataDirectory, node.Engine);
            things.AddRange(
                Directory
                    .EnumerateFileSystemEntries(data, "*", SearchOption.AllDirectories)
                    .Where(path => File.Exists(path) || !path.Contains("restic", StringComparison.Ordinal))
                    .Select(path => $"/{Path.GetRelativePath(data, path).Split('/')[0]}")
            );
            things.AddRange(engine.ListContainers().Select(_ => "containers"));
            things.AddRange((await engine.Images.ListAsync(EngineObjectFilter.None, Ct)).Select(_ => "images"));
            things.AddRange((await engine.Volumes.ListAsync(EngineObjectFilter.None, Ct)).Select(_ => "volumes"));
            things.AddRange((await engine.Networks.ListAsync(EngineObjectFilter.None, Ct)).Select(_ => "networks"));
        }

        return things.CountBy(thing => thing).ToDictionary();
    }
}
