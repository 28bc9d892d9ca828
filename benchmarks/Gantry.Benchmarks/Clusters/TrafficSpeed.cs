using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;

namespace Gantry.Benchmarks.Clusters;

/// <summary>
/// Measures the overhead of Gantry's packet rules and mesh on container traffic, alternating with the same path without
/// them.
/// </summary>
internal static class TrafficSpeed
{
    /// <summary>Use many short rounds, so that background load lasts longer than a round.</summary>
    private const int Rounds = 25;
    private const string Stack = "bench-traffic";

    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <summary>The client is on another machine than the server, if there are two.</summary>
    private const string Compose = """
        services:
          server:
            image: busybox:1.36
            command: sleep 100000
            stop_signal: SIGKILL
            deploy: {placement: {constraints: [node.role == manager]}}
          client:
            image: busybox:1.36
            command: sleep 100000
            stop_signal: SIGKILL
            deploy: {mode: global}
        """;

    public static Benchmark Vip { get; } =
        new(
            "vip",
            "container to container on one host by the service's virtual address, over its own address",
            RunVipAsync
        );

    public static Benchmark Mesh { get; } =
        new(
            "mesh",
            "container to container between two hosts over the mesh, over WireGuard without Gantry",
            RunMeshAsync
        );

    private static async Task<IReadOnlyList<Figure>> RunVipAsync(BenchmarkRun run, CancellationToken ct)
    {
        await using var cluster = await LabCluster.StartAsync(workers: 0, ct);
        await cluster.Server.DeployAndWaitAsync(Stack, Compose, ct);
        var machine = cluster.ServerMachine;
        var client = GetContainer(machine, "client");
        using var server = await TrafficServer.StartAsync(machine, GetContainer(machine, "server"), ct);
        var (ours, direct) = (
            await ResolveAsync(machine, client, "server", ct),
            await ResolveAsync(machine, client, "tasks.server", ct)
        );
        var network = await TrafficServer.GetNetworkAsync(machine, client, ct);
        return await CompareAsync(
            "direct",
            new TrafficPath(network, ours),
            new TrafficPath(network, direct),
            run.Time,
            ct
        );
    }

    private static async Task<IReadOnlyList<Figure>> RunMeshAsync(BenchmarkRun run, CancellationToken ct)
    {
        await using var cluster = await LabCluster.StartAsync(workers: 1, ct, spares: 2);
        await cluster.Server.DeployAndWaitAsync(Stack, Compose, ct);
        var (here, there) = (cluster.ServerMachine, cluster.Workers[0].Machine);
        var client = GetContainer(there, "client");
        using var server = await TrafficServer.StartAsync(here, GetContainer(here, "server"), ct);
        var address = await ResolveAsync(there, client, "tasks.server", ct);
        var network = await TrafficServer.GetNetworkAsync(there, client, ct);

        var (plainHere, plainThere) = (cluster.Lab.Machines[2], cluster.Lab.Machines[3]);
        await PlainWireGuard.JoinAsync(plainHere, plainThere, ct);
        using var plainServer = await TrafficServer.StartAsync(plainHere, PlainWireGuard.Container, ct);
        var plain = new TrafficPath(
            await TrafficServer.GetNetworkAsync(plainThere, PlainWireGuard.Container, ct),
            PlainWireGuard.AddressOn(plainHere)
        );
        return await CompareAsync("WireGuard alone", new TrafficPath(network, address), plain, run.Time, ct);
    }

    private static async Task<IReadOnlyList<Figure>> CompareAsync(
        string other,
        TrafficPath ours,
        TrafficPath theirs,
        TimeProvider time,
        CancellationToken ct
    )
    {
        List<(double Ours, double Theirs)> streams = [],
            requests = [];
        for (var round = 0; round < Rounds; round++)
        {
            streams.Add(await PairAsync(TrafficServer.StreamAsync, isOursFirst: round % 2 == 0));
            requests.Add(await PairAsync(TrafficServer.RequestsAsync, isOursFirst: round % 2 == 0));
        }

        return [CreateFigure("one stream", "Mbit/s", streams), CreateFigure("requests", "/s", requests)];

        async Task<(double Ours, double Theirs)> PairAsync(
            Func<TrafficPath, CancellationToken, Task<double>> measure,
            bool isOursFirst
        )
        {
            if (isOursFirst)
            {
                var first = await MeasureAsync(measure, ours, time, ct);
                return (first, await MeasureAsync(measure, theirs, time, ct));
            }

            var before = await MeasureAsync(measure, theirs, time, ct);
            return (await MeasureAsync(measure, ours, time, ct), before);
        }

        // Compare pairwise, so that drift in the machine's speed affects both sides equally.
        Figure CreateFigure(string description, string unit, List<(double Ours, double Theirs)> pairs)
        {
            var (one, two) = (Samples.Median(pairs.Select(p => p.Ours)), Samples.Median(pairs.Select(p => p.Theirs)));
            Console.WriteLine($"   {description}: {one:#,0} {unit}, {other} {two:#,0} {unit}");
            return new Figure(
                $"{description} over {other} ({two:#,0} {unit})",
                Samples.Median(pairs.Select(p => p.Ours / p.Theirs)),
                "×",
                Target.AtLeast(0.95)
            );
        }
    }

    // Retries on failure: the servers may still be starting, and iperf3 refuses a client while it finishes the previous
    // one.
    private static async Task<double> MeasureAsync(
        Func<TrafficPath, CancellationToken, Task<double>> measure,
        TrafficPath path,
        TimeProvider time,
        CancellationToken ct
    )
    {
        for (var begin = time.GetTimestamp(); ; )
        {
            try
            {
                return await measure(path, ct);
            }
            catch (InvalidOperationException) when (time.GetElapsedTime(begin) < WaitTimeout)
            {
                await Task.Delay(Pause, time, ct);
            }
        }
    }

    private static string GetContainer(LabMachine machine, string service) =>
        machine.Engine.Running().Single(c => c.Slot.StartsWith($"{Stack}_{service}.", StringComparison.Ordinal)).Name;

    private static async Task<string> ResolveAsync(
        LabMachine machine,
        string client,
        string name,
        CancellationToken ct
    ) =>
        (await machine.Engine.RunDockerAsync(ct, "exec", client, "nslookup", "-type=a", name))
            .Trim()
            .Split('\n')[^1]
            .Split(' ')[^1];
}
