using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.Benchmarks.Clusters;

/// <summary>
/// Seconds of outage for each fault, under Gantry and under Compose with <c>restart: always</c>. Both run on the engine of the
/// first worker, which the faults hit. A page passes each request on to a second service, which stands for the database.
/// </summary>
/// <remarks>With two replicas, both services also run on the second worker, and the client uses that node.</remarks>
internal sealed class OutageTable(LabCluster cluster, int replicas, TimeProvider time, CancellationToken ct)
{
    private const double LostMachineSeconds = 60;
    private const string DatabasePage = "cgi-bin/db";
    private const int OurPort = 8080;
    private const int TheirPort = 8081;

    /// <summary>Both restart without a back-off after ten seconds, and Gantry watches a release for that long.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(11);

    private readonly List<Row> _rows = [];
    private int _version;

    public static Benchmark Benchmark { get; } =
        new("outages", "seconds of outage for each fault, beside Compose", RunAsync);

    private WorkerProcess Worker => cluster.Workers[0];

    private LabMachine Machine => Worker.Machine;

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        var (one, two) = (await MeasureAsync(1), await MeasureAsync(2));
        return
        [
            .. one.Select(row => new Figure(
                $"{row.Fault}, one replica (Compose: {row.Theirs:0.0} s)",
                row.Ours,
                "s",
                Target.AtMost(row.Theirs + row.Allowance)
            )),
            .. two.Select(row => new Figure($"{row.Fault}, two replicas (Compose: {row.Theirs:0.0} s)", row.Ours, "s")),
            new(
                "all faults with two replicas, over Compose",
                two.Sum(row => row.Ours) / two.Sum(row => row.Theirs),
                "×",
                Target.AtMost(0.2)
            ),
        ];

        async Task<List<Row>> MeasureAsync(int count)
        {
            await using var lab = await LabCluster.StartAsync(workers: 2, ct);
            return await new OutageTable(lab, count, run.Time, ct).MeasureAllAsync();
        }
    }

    private async Task<List<Row>> MeasureAllAsync()
    {
        await SetOthersAsync("pause");
        await using (await MachineRegistries.StartAsync(cluster.Lab.Machines, time, ct))
        {
            await DeployAsync();
            await MeasureAsync("a release", DeployAsync);
            await MeasureAsync("a crash", () => SignalAsync("web", "KILL", [Machine]));
        }

        await MeasureAsync("a crash without a registry", () => SignalAsync("web", "KILL", [Machine]));
        await MeasureAsync("Gantry killed for 11 s", KillGantryAsync);
        await MeasureAsync("a database stalled for 11 s, on a page without it", StallDatabaseAsync, path: "hostname");
        await MeasureAsync("a restart of Docker", RestartEngineAsync);
        await MeasureAsync("a reboot", RebootAsync, allowance: 3);
        await SettleAsync();
        await cluster.Server.KillAsync(ct);
        await RecordAsync("a reboot without a manager", RebootAsync, allowance: 15, DatabasePage);
        await cluster.Server.StartAgainAsync(ct);

        await SettleAsync();
        await SetOthersAsync("active");
        var lost = await WatchAsync(cluster.Workers[1].Machine, OurPort, DatabasePage, Machine.PowerOffAsync(ct));
        return [.. _rows, new("a lost machine", lost, LostMachineSeconds, Allowance: 1)];
    }

    private async Task MeasureAsync(string name, Func<Task> fault, double allowance = 1, string path = DatabasePage)
    {
        await SettleAsync();
        await RecordAsync(name, fault, allowance, path);
    }

    private async Task RecordAsync(string name, Func<Task> cause, double allowance, string path)
    {
        var fault = Task.Run(cause, ct);
        var seconds = await Task.WhenAll(
            WatchAsync(cluster.Workers[replicas - 1].Machine, OurPort, path, fault),
            WatchAsync(Machine, TheirPort, path, fault)
        );
        _rows.Add(new(name, seconds[0], seconds[1], allowance));
        Console.WriteLine($"   {name}: {seconds[0]:0.0} s, Compose {seconds[1]:0.0} s");
    }

    private Task<double> WatchAsync(LabMachine entry, int port, string path, Task fault) =>
        OutageMeter.MeasureAsync(
            cluster.Lab.Switch.Neighbour,
            new Uri($"http://{entry.Address}:{port}/{path}"),
            fault,
            time,
            ct
        );

    private async Task SettleAsync()
    {
        await cluster.WaitUntilReadyAsync(Eventually.StartTimeout, ct);
        await cluster.Server.WaitUntilAsync(
            token => cluster.Server.IsInServiceAsync("ours", token),
            Eventually.StartTimeout,
            "all replicas serve",
            ct
        );
        await Task.Delay(Pause, time, ct);
    }

    // A replica that moved away would be spared the later faults.
    private async Task SetOthersAsync(string availability)
    {
        foreach (var machine in cluster.Lab.Machines.Except(cluster.Workers.Take(replicas).Select(w => w.Machine)))
            (
                await cluster.RunGantryAsync(ct, "node", "update", machine.Name, "--availability", availability)
            ).ExpectSuccess();
    }

    private async Task DeployAsync()
    {
        _version++;
        var file = Path.Combine(cluster.Server.Folder, "theirs.yaml");
        await File.WriteAllTextAsync(file, CreateCompose(TheirPort, "{}"), ct);
        var placement = replicas == 1 ? "{}" : "{replicas: 2, placement: {max_replicas_per_node: 1}}";
        await Task.WhenAll(
            cluster.Server.DeployAndWaitAsync("ours", CreateCompose(OurPort, placement), ct),
            Machine.Network.RunAsync(
                ct,
                "env",
                $"DOCKER_HOST=unix://{Machine.Engine.SocketPath}",
                "docker-compose-5.5.1",
                "-p",
                "theirs",
                "-f",
                file,
                "up",
                "-d"
            )
        );
    }

    // Not `docker kill`, which turns Docker's restart policy off.
    private async Task SignalAsync(string part, string signal, IEnumerable<LabMachine> machines)
    {
        foreach (var engine in machines.Select(machine => machine.Engine))
        {
            var ids = await engine.RunDockerAsync(ct, "ps", "-q", "--filter", $"label=part={part}");
            if (ids.Length == 0)
                continue;
            var pids = await engine.RunDockerAsync(ct, ["inspect", "-f", "{{.State.Pid}}", .. ids.Split('\n')]);
            await HostTool.RunAsync(ct, ["kill", $"-{signal}", .. pids.Split('\n')]);
        }
    }

    private async Task KillGantryAsync()
    {
        await Worker.KillAsync(ct);
        await Task.Delay(Pause, time, ct);
        Worker.StartAgain();
    }

    private async Task StallDatabaseAsync()
    {
        await SignalAsync("db", "STOP", cluster.Lab.Machines);
        await Task.Delay(Pause, time, ct);
        await SignalAsync("db", "CONT", cluster.Lab.Machines);
    }

    private async Task RestartEngineAsync()
    {
        await Machine.Engine.StopAsync(ct);
        await Machine.Engine.StartAgainAsync(ct);
    }

    private async Task RebootAsync()
    {
        await Machine.PowerOffAsync(ct);
        await Machine.PowerOnAsync(ct);
        Worker.StartAgain();
    }

    private string CreateCompose(int port, string deploy) =>
        $$"""
            x-common: &common
              image: {{MachineRegistries.Image}}
              pull_policy: always
              restart: always
              stop_signal: SIGKILL
              deploy: {{deploy}}
            services:
              db:
                <<: *common
                command: httpd -f -h /etc
                labels: {part: db}
              web:
                <<: *common
                command:
                  - sh
                  - -c
                  - |
                    mkdir -p /etc/cgi-bin
                    cat >/etc/cgi-bin/db <<'END'
                    #!/bin/sh
                    wget -qO /dev/null http://db/hostname || printf 'Status: 502 Bad Gateway\r\n'
                    printf 'Content-Type: text/plain\r\n\r\n'
                    END
                    chmod +x /etc/cgi-bin/db
                    exec httpd -f -h /etc
                environment: {VERSION: {{_version}} }
                labels: {part: web}
                ports: ["{{port}}:80"]
                healthcheck: {test: [CMD, wget, -qO, /dev/null, "http://db/hostname"], interval: 2s, timeout: 1s, retries: 2}
            """;

    /// <param name="Allowance">The seconds that one replica may need more than under Compose.</param>
    private sealed record Row(string Fault, double Ours, double Theirs, double Allowance);
}
