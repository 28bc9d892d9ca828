using System.Globalization;
using System.Text.Json;
using Gantry.Model.Api;
using Gantry.Model.Nodes;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.Benchmarks.Clusters;

/// <summary>
/// The second backup of 1 GB on a worker, and the failover to its standby copy. The peers are restic alone, the
/// baseline, and a tar file through the manager.
/// </summary>
internal static class BackupSpeed
{
    private const string Volume = "db_data";
    private const string Folder = "/var/lib/postgresql/data";

    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(5);

    private static readonly Workload[] Workloads =
    [
        new(
            "1 GB in 100 files, one of which keeps changing",
            $"entrypoint: [sh, -c, 'while sleep 0.1; do head -c 4096 /dev/urandom 1<> {Folder}/1; done']",
            $"for n in $(seq 100); do head -c 10000000 /dev/urandom > {Folder}/$n; done",
            $"head -c 10000000 /dev/urandom > {Folder}/1",
            HasTargets: true
        ),
        new(
            "PostgreSQL",
            "environment: {POSTGRES_PASSWORD: bench}, healthcheck: {test: [CMD, pg_isready, -h, 127.0.0.1, -U, postgres], interval: 1s, start_period: 5m}",
            "pgbench -U postgres -iqs 35 postgres && psql -U postgres -c checkpoint",
            "pgbench -U postgres -nt 1000 postgres && psql -U postgres -c checkpoint",
            HasTargets: false
        ),
    ];

    public static Benchmark Benchmark { get; } =
        new("backup", "the size, pause and duration of a second backup, and a failover", async (_, ct) =>
            [.. await MeasureAsync(Workloads[0], ct), .. await MeasureAsync(Workloads[1], ct)]
        );

    private static async Task<Figure[]> MeasureAsync(Workload workload, CancellationToken ct)
    {
        var baseline = await GantryBinary.UseAsync(GantryBinary.Baseline, () => TimeSecondBackupAsync(workload, ct));
        await using var cluster = await LabCluster.StartAsync(workers: 1, ct);
        var worker = cluster.Workers[0].Machine;
        await MakeFirstBackupAsync(cluster, workload, ct);
        var data = await worker.Engine.RunDockerAsync(ct, "volume", "inspect", "-f", "{{.Mountpoint}}", Volume);
        var (repository, tar) = ($"{cluster.Server.Folder}/alone", $"{cluster.Server.Folder}/backup.tar");
        await RunResticAsync("init");
        await RunResticAsync("backup", data);
        await RunAsync("exec", "db_db", "sh", "-c", workload.Change);

        var alone = await TimeAsync(() => RunResticAsync("backup", data));
        var since = TimeProvider.System.GetUtcNow();
        var duration = await TimeAsync(() => RunAsync("backup", "run", "db_db"));
        var events = await worker.Engine.RunDockerAsync(
            ct,
            "events",
            $"--since={since:O}",
            $"--until={TimeProvider.System.GetUtcNow():O}",
            "-f=event=pause",
            "-f=event=unpause",
            "--format={{.TimeNano}}"
        );
        var times = Array.ConvertAll(events.Split('\n', StringSplitOptions.RemoveEmptyEntries), line =>
            long.Parse(line, CultureInfo.InvariantCulture)
        );
        var pause = (times.LastOrDefault() - times.FirstOrDefault()) / 1e9;
        var list = JsonSerializer.Deserialize(
            await RunAsync("backup", "ls", "-o", "json"),
            ApiJsonContext.Default.ListResponseBackupFileItem
        )!;
        var added = list.Items[^1].Backup!.Snapshots[0].AddedBytes;
        await RunAsync("volume", "backup", Volume, tar);

        await DeployAsync(cluster, workload, standby: ", standby: {interval: 1h}", ct);
        await WaitAsync(async () => (await RunAsync("volume", "ls")).Contains("(standby", StringComparison.Ordinal));
        await worker.PowerOffAsync(ct);
        await WaitAsync(async () => (await cluster.GetNodesAsync(ct))?[worker.Name] == NodeState.Down);
        var failover = await TimeAsync(() => RunAsync("volume", "failover", Volume, "-y"));
        var restore = await TimeAsync(() => RunAsync("volume", "restore", Volume, tar, "--force", "-y"));
        return
        [
            Create(
                $"bytes stored by the second backup ({added / 1e6:0} MB), over a tar file",
                (double)added / new FileInfo(tar).Length,
                0.03
            ),
            Create(
                $"its pause ({pause:0.00} s), over the whole second backup of {GantryBinary.BaselineCommit} ({baseline:0.0} s)",
                pause / baseline,
                0.02
            ),
            Create($"its duration ({duration:0.0} s), over that backup", duration / baseline, 0.3),
            Create($"its duration ({duration:0.0} s), over restic alone ({alone:0.0} s)", duration / alone, 3),
            Create(
                $"volume failover ({failover:0.0} s), over the restore of a tar file ({restore:0.0} s)",
                failover / restore,
                0.2
            ),
        ];

        Figure Create(string name, double ratio, double target) =>
            new($"{workload.Name}: {name}", ratio, "×", workload.HasTargets ? Target.AtMost(target) : null);

        async Task<string> RunAsync(params string[] args) =>
            (await cluster.RunGantryAsync(ct, args)).ExpectSuccess().Output;

        Task RunResticAsync(params string[] args) =>
            HostTool.RunAsync(
                ct,
                [
                    "env",
                    "RESTIC_PASSWORD=bench",
                    "restic",
                    "-q",
                    "--cache-dir",
                    $"{repository}-cache",
                    "-r",
                    repository,
                    .. args,
                ]
            );

        Task WaitAsync(Func<Task<bool>> condition) =>
            Eventually.HoldsAsync(
                _ => condition(),
                Deadline,
                () => cluster.FormatDiagnosticsAsync("the benchmark goes on"),
                ct
            );
    }

    private static async Task<double> TimeSecondBackupAsync(Workload workload, CancellationToken ct)
    {
        await using var cluster = await LabCluster.StartAsync(workers: 1, ct);
        await MakeFirstBackupAsync(cluster, workload, ct);
        (await cluster.RunGantryAsync(ct, "exec", "db_db", "sh", "-c", workload.Change)).ExpectSuccess();
        return await TimeAsync(async () =>
            (await cluster.RunGantryAsync(ct, "backup", "run", "db_db")).ExpectSuccess()
        );
    }

    private static async Task MakeFirstBackupAsync(LabCluster cluster, Workload workload, CancellationToken ct)
    {
        var manager = cluster.ServerMachine.Name;
        await ShopImages.LoadAsync([ShopImages.Postgres], cluster.Lab.Machines, ct);
        await cluster.Server.RunScriptAsync($"gantry node cordon {manager}", ct);
        await DeployAsync(cluster, workload, standby: "", ct);
        await cluster.Server.RunScriptAsync(
            $"gantry node uncordon {manager}; gantry exec db_db sh -c '{workload.Fill}'; gantry backup run db_db",
            ct
        );
    }

    private static async Task DeployAsync(
        LabCluster cluster,
        Workload workload,
        string standby,
        CancellationToken ct
    ) =>
        await cluster.Server.DeployAndWaitAsync(
            "db",
            $$"""
            services:
              db: {image: {{ShopImages.Postgres}}, {{workload.Keys}}, stop_signal: SIGKILL, volumes: ['data:{{Folder}}'], x-gantry: {backup: {schedule: 'off', pause: true}{{standby}} } }
            volumes: {data: {} }
            """,
            ct
        );

    /// <returns>Seconds. Earlier writes are flushed first, so that they do not count.</returns>
    private static async Task<double> TimeAsync(Func<Task> work)
    {
        await HostTool.RunAsync(CancellationToken.None, "sync");
        var start = TimeProvider.System.GetTimestamp();
        await work();
        return TimeProvider.System.GetElapsedTime(start).TotalSeconds;
    }

    /// <param name="Keys">Of the service.</param>
    private sealed record Workload(string Name, string Keys, string Fill, string Change, bool HasTargets);
}
