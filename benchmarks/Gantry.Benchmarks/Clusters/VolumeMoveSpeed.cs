using Gantry.SystemTests.Labs;

namespace Gantry.Benchmarks.Clusters;

/// <summary>
/// The outage of a PostgreSQL with 1 GB of tables and light writes while its data goes to another node: with
/// <c>volume move</c>, and with stop, backup, restore and start.
/// </summary>
internal static class VolumeMoveSpeed
{
    private const string Volume = "pg_data";

    public static Benchmark Benchmark { get; } =
        new("volume-move", "the outage of PostgreSQL during a move", async (_, ct) => [await MeasureAsync(ct)]);

    private static async Task<Figure> MeasureAsync(CancellationToken ct)
    {
        await using var cluster = await LabCluster.StartAsync(workers: 1, ct);
        var database = new BusyPostgres(cluster);
        await database.StartAsync(BusyPostgres.Compose(), ct);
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

        Task RunAsync(params string[] args) => database.RunAsync(ct, args);

        async Task<double> MeasureOutageAsync(Func<Task> change) => (await database.MeasureGapsAsync(change, ct)).Max();
    }
}
