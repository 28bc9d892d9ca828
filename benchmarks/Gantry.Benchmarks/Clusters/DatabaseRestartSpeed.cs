using System.Globalization;
using System.Net.Sockets;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;

namespace Gantry.Benchmarks.Clusters;

/// <summary>
/// The time from a restarted PostgreSQL accepting connections until a client reaches it by name, with a health interval
/// of 30 s: Gantry and Docker Swarm, with the same file on the same engine.
/// </summary>
internal static class DatabaseRestartSpeed
{
    private const int Restarts = 3;
    private const int Port = 5432;

    /// <summary>
    /// Swarm tries to pull every image. A registry on localhost refuses at once, and the local image is used.
    /// </summary>
    private const string Image = "localhost/postgres:15";

    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(3);

    public static Benchmark Benchmark { get; } =
        new("database-restart", "until clients reach a restarted PostgreSQL, over Swarm", async (run, ct) =>
            [await MeasureAsync(run, ct)]
        );

    private static async Task<Figure> MeasureAsync(BenchmarkRun run, CancellationToken ct)
    {
        await using var cluster = await LabCluster.StartAsync(workers: 0, ct);
        var engine = cluster.ServerMachine.Engine;
        await ShopImages.LoadAsync([ShopImages.Postgres], cluster.Lab.Machines, ct);
        await engine.RunDockerAsync(ct, "tag", ShopImages.Postgres, Image);
        using var swarm = await Swarm.FormAsync(cluster.Lab.Machines, run.Time, ct);

        await cluster.Server.DeployAndWaitAsync("ours", CreateCompose("ours", "vip"), ct);
        var ours = await MeasureRestartsAsync(engine, "ours", run.Time, ct);

        // Swarm's virtual addresses need IPVS in the kernel. It adds a task to both after the same health check.
        var file = Path.Combine(cluster.Server.Folder, "swarm.yaml");
        await File.WriteAllTextAsync(file, $"version: '3.8'\n{CreateCompose("theirs", "dnsrr")}", ct);
        await engine.RunDockerAsync(ct, "stack", "deploy", "--resolve-image", "never", "-c", file, "theirs");
        var theirs = await MeasureRestartsAsync(engine, "theirs", run.Time, ct);

        var name =
            $"from a restarted database listening until clients reach it ({ours:0.00} s), over Docker Swarm ({theirs:0.0} s)";
        return new Figure(name, ours / theirs, "×", Target.AtMost(0.05))
        {
            Comparison = new("Until clients reach a restarted database", "Swarm"),
        };
    }

    /// <returns>The median, in seconds.</returns>
    private static async Task<double> MeasureRestartsAsync(
        OwnEngine engine,
        string stack,
        TimeProvider time,
        CancellationToken ct
    )
    {
        var client = await engine.RunDockerAsync(ct, "inspect", "-f", "{{.State.Pid}}", await FindAsync("client"));
        using var watch = new EndpointWatch($"/proc/{client.Trim()}/ns/net", CanConnect, time);
        await WaitUntilReachedAsync();

        List<double> samples = [];
        for (var restart = 0; restart < Restarts; restart++)
        {
            await engine.RunDockerAsync(ct, "stop", await FindAsync("db"));
            watch.Begin();
            await WaitUntilReachedAsync();
            var reachedAt = time.GetUtcNow() - time.GetElapsedTime(watch.First);
            samples.Add((reachedAt - await ReadListeningTimeAsync(engine, await FindAsync("db"), ct)).TotalSeconds);
        }

        return Samples.Median(samples);

        Task WaitUntilReachedAsync() =>
            Eventually.HoldsAsync(
                _ => Task.FromResult(watch.First != 0),
                Deadline,
                () => Task.FromResult($"the client of {stack} reaches its database"),
                ct
            );

        async Task<string> FindAsync(string part) =>
            (
                await Eventually.FindAsync(
                    async token =>
                        await engine.RunDockerAsync(token, "ps", "-q", "--filter", $"label=part={stack}-{part}")
                            is { Length: > 0 } id
                            ? id
                            : null,
                    Deadline,
                    () => Task.FromResult($"the {part} of {stack} runs"),
                    ct
                )
            ).Found;
    }

    private static async Task<DateTimeOffset> ReadListeningTimeAsync(
        OwnEngine engine,
        string container,
        CancellationToken ct
    )
    {
        var log = await engine.RunDockerAsync(ct, "logs", "--timestamps", container);
        var line = log.Split('\n').Last(l => l.Contains("ready to accept connections", StringComparison.Ordinal));
        return DateTimeOffset.Parse(line.Split(' ')[0], CultureInfo.InvariantCulture);
    }

    private static bool CanConnect()
    {
        if (EndpointWatch.GetAddresses("db") is not [var address, ..])
            return false;

        // The address of a stopped container does not answer, and the next attempt must not wait for that.
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp)
        {
            SendTimeout = 100,
        };
        socket.Connect(address, Port);
        return true;
    }

    private static string CreateCompose(string stack, string endpointMode) =>
        $$"""
            services:
              db:
                image: {{Image}}
                entrypoint: [sh, -c, "exec postgres-entrypoint postgres 2>&1"]
                environment: {POSTGRES_PASSWORD: bench}
                volumes: ["data:/var/lib/postgresql/data"]
                labels: {part: {{stack}}-db}
                healthcheck: {test: [CMD, pg_isready, -h, 127.0.0.1, -U, postgres], interval: 30s}
                deploy: {endpoint_mode: {{endpointMode}}, restart_policy: {condition: any} }
              client:
                image: {{Image}}
                command: sleep infinity
                stop_signal: SIGKILL
                labels: {part: {{stack}}-client}
                deploy: {endpoint_mode: dnsrr}
            volumes: {data: {} }
            """;
}
