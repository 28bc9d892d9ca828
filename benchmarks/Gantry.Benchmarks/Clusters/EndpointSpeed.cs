using System.Net;
using Gantry.Benchmarks.Servers;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Worker.Docker.Mapping;

namespace Gantry.Benchmarks.Clusters;

/// <summary>
/// Measures how soon DNS, the virtual IP and the ingress on three nodes reflect that a second replica was added or
/// removed.
/// </summary>
internal static class EndpointSpeed
{
    private const int Workers = 2;
    private const int Changes = 25;
    private const int Port = 8080;
    private const string Stack = "bench-endpoints";
    private const string Host = "web.test";

    /// <summary>Enough consecutive responses to be conclusive, because two replicas alternate.</summary>
    private const int Proof = 4;

    private static readonly string[] Ways = ["names", "virtual address", "ingress"];

    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    private static readonly string Compose = $$"""
        services:
          web:
            image: busybox:1.36
            command: [httpd, -f, -p, "{{Port}}", -h, /etc]
            stop_signal: SIGKILL
            x-gantry: {ingress: {host: {{Host}}, port: {{Port}} } }
          client:
            image: busybox:1.36
            command: sleep 100000
            stop_signal: SIGKILL
            deploy: {mode: global}
        """;

    public static Benchmark Benchmark { get; } =
        new(
            "endpoints",
            "a replica comes or goes: how soon names, virtual address and ingress follow on three nodes",
            RunAsync
        );

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        await using var cluster = await LabCluster.StartAsync(Workers, ct);
        await cluster.Server.DeployAndWaitAsync(Stack, Compose, ct);
        var watches = await WatchAsync(cluster, run.Time, ct);
        try
        {
            // Run once without measuring, to warm up code and file caches.
            await AddAsync(cluster, watches, run.Time, ct);
            await RemoveAsync(cluster, watches, run.Time, ct);
            List<double> added = [],
                removed = [];
            for (var change = 0; change < Changes; change++)
            {
                added.AddRange(await AddAsync(cluster, watches, run.Time, ct));
                removed.AddRange(await RemoveAsync(cluster, watches, run.Time, ct));
            }

            Console.WriteLine($"   after a start: {Medians(added)}");
            Console.WriteLine($"   after a request to remove: {Medians(removed)}");
            return
            [
                new Figure(
                    "from a replica's start until it gets traffic, p99",
                    Percentile99(added),
                    "ms",
                    Target.AtMost(300)
                ),
                new Figure(
                    "from a request to remove a replica until it gets none, p99",
                    Percentile99(removed),
                    "ms",
                    Target.AtMost(300)
                ),
            ];
        }
        finally
        {
            watches.ForEach(w => w.Dispose());
        }
    }

    private static double Percentile99(List<double> values) =>
        values.Order().ElementAt((int)Math.Ceiling(values.Count * 0.99) - 1);

    private static string Medians(List<double> values) =>
        string.Join(
            ", ",
            Ways.Select((way, i) => $"{way} {Samples.Median(values.Where((_, j) => j % Ways.Length == i)):0} ms")
        );

    /// <returns>One for each of <see cref="Ways"/> on each node.</returns>
    private static async Task<List<EndpointWatch>> WatchAsync(
        LabCluster cluster,
        TimeProvider time,
        CancellationToken ct
    )
    {
        var web = cluster.Running().Single(c => c.Slot.StartsWith($"{Stack}_web", StringComparison.Ordinal));
        var first = web.Id[..12];
        var virtualAddress = new IPEndPoint(IPAddress.Parse(await VirtualAddressAsync(cluster, ct)), Port);
        List<EndpointWatch> watches = [];
        foreach (var machine in cluster.Lab.Machines)
        {
            var client = machine
                .Engine.Running()
                .Single(c => c.Slot.StartsWith($"{Stack}_client", StringComparison.Ordinal));
            var inContainer =
                $"/proc/{await machine.Engine.RunDockerAsync(ct, "inspect", "-f", "{{.State.Pid}}", client.Name)}/ns/net";
            var ingress =
                machine == cluster.ServerMachine
                    ? new IPEndPoint(IPAddress.Loopback, cluster.Server.Ingress.Port)
                    : new IPEndPoint(IPAddress.Parse(machine.Address), 80);
            watches.Add(new EndpointWatch(inContainer, () => EndpointWatch.GetAddresses("tasks.web").Count > 1, time));
            watches.Add(
                new EndpointWatch(inContainer, () => IsSecond(EndpointWatch.AskHostname(virtualAddress, Host)), time)
            );
            watches.Add(
                new EndpointWatch(
                    $"/run/netns/{machine.Network.Name}",
                    () => IsSecond(EndpointWatch.AskHostname(ingress, Host)),
                    time
                )
            );
        }

        return watches;

        bool IsSecond(string hostname) => hostname.Length > 0 && hostname != first;
    }

    private static async Task<string> VirtualAddressAsync(LabCluster cluster, CancellationToken ct)
    {
        var client = cluster
            .ServerMachine.Engine.Running()
            .Single(c => c.Slot.StartsWith($"{Stack}_client", StringComparison.Ordinal));
        var answer = await cluster.ServerMachine.Engine.RunDockerAsync(
            ct,
            "exec",
            client.Name,
            "nslookup",
            "-type=a",
            "web"
        );
        return answer.Trim().Split('\n')[^1].Split(' ')[^1];
    }

    /// <returns>Milliseconds from the start of the container, for each watch.</returns>
    private static async Task<List<double>> AddAsync(
        LabCluster cluster,
        List<EndpointWatch> watches,
        TimeProvider time,
        CancellationToken ct
    )
    {
        watches.ForEach(w => w.Begin());
        var events = cluster
            .Lab.Machines.Select(m =>
                StartEvents.Listen(m.Engine.Engine, $"{GantryObjectLabels.Stack}={Stack}", 1, time)
            )
            .ToList();
        try
        {
            await cluster.Server.Api.ScaleAsync($"{Stack}_web", 2, ct);
            var started = await await Task.WhenAny(events.Select(e => e.LastAsync(ct)));
            await WaitUntilAsync(watches, w => w.First > 0, time, ct);
            return [.. watches.Select(w => Math.Max(0, time.GetElapsedTime(started, w.First).TotalMilliseconds))];
        }
        finally
        {
            foreach (var one in events)
                await one.DisposeAsync();
        }
    }

    /// <returns>Milliseconds from the request, for each watch.</returns>
    private static async Task<List<double>> RemoveAsync(
        LabCluster cluster,
        List<EndpointWatch> watches,
        TimeProvider time,
        CancellationToken ct
    )
    {
        watches.ForEach(w => w.Begin());
        await WaitUntilAsync(watches, w => w.First > 0, time, ct);
        var begin = time.GetTimestamp();
        await cluster.Server.Api.ScaleAsync($"{Stack}_web", 1, ct);
        await WaitUntilAsync(watches, w => w.Without >= Proof, time, ct);
        return [.. watches.Select(w => Math.Max(0, time.GetElapsedTime(begin, w.Last).TotalMilliseconds))];
    }

    private static async Task WaitUntilAsync(
        List<EndpointWatch> watches,
        Predicate<EndpointWatch> isSo,
        TimeProvider time,
        CancellationToken ct
    )
    {
        for (var begin = time.GetTimestamp(); !watches.TrueForAll(isSo); await Task.Delay(Pause, time, ct))
        {
            if (time.GetElapsedTime(begin) > WaitTimeout)
                throw new TimeoutException(
                    $"These did not follow: {string.Join(", ", watches.Index().Where(w => !isSo(w.Item)).Select(w => $"{Ways[w.Index % Ways.Length]} on node {w.Index / Ways.Length + 1}"))}."
                );
        }
    }
}
