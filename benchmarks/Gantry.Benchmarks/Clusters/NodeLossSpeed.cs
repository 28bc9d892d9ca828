using Gantry.Model.Nodes;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;

namespace Gantry.Benchmarks.Clusters;

/// <summary>
/// Powers off one of four machines ten times. Measures how soon its tasks run elsewhere, and how soon after it becomes
/// suspect another worker stops returning its addresses.
/// </summary>
internal static class NodeLossSpeed
{
    private const int Workers = 3;
    private const int Times = 10;
    private const int Replicas = 8;

    /// <summary>Allows for a node starting its engine while the others run.</summary>
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);

    /// <summary>A node that was lost before takes new tasks only after a while.</summary>
    private static readonly TimeSpan Again = TimeSpan.FromSeconds(2);

    public static Benchmark Benchmark { get; } =
        new(
            "node-loss",
            "a machine loses its power: how soon its tasks run on others, and its addresses are given out no more",
            RunAsync
        );

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        await using var cluster = await LabCluster.StartAsync(Workers, ct);

        // Simulate images built or imported on each machine: the same content with different IDs.
        foreach (var machine in cluster.Lab.Machines)
        {
            var container = (await machine.Engine.RunDockerAsync(ct, "create", "busybox:1.36", "sh")).Trim();
            await machine.Engine.RunDockerAsync(ct, "commit", container, "busybox:1.36");
        }

        List<(TimeSpan Replaced, TimeSpan Forgotten)> measured = [];
        for (var i = 0; i < Times; i++)
            measured.Add(
                await OnceAsync(
                    cluster,
                    victim: cluster.Workers[i % Workers],
                    witness: cluster.Workers[(i + 1) % Workers],
                    $"bench-{i}",
                    run.Time,
                    ct
                )
            );
        Console.WriteLine(
            $"   replaced after {Samples.Median(measured.Select(m => m.Replaced.TotalSeconds)):0.0} s (median)"
        );
        return
        [
            new Figure(
                "from the loss to the last replacement, slowest of ten",
                measured.Max(m => m.Replaced.TotalSeconds),
                "s",
                Target.AtMost(10)
            ),
            new Figure(
                "from the suspicion until a worker gives its addresses out no more, slowest of ten",
                measured.Max(m => m.Forgotten.TotalSeconds),
                "s",
                Target.AtMost(1)
            ),
        ];
    }

    private static async Task<(TimeSpan Replaced, TimeSpan Forgotten)> OnceAsync(
        LabCluster cluster,
        WorkerProcess victim,
        WorkerProcess witness,
        string stack,
        TimeProvider time,
        CancellationToken ct
    )
    {
        while (true)
        {
            await cluster.Server.DeployAndWaitAsync(stack, Composes.Sleeper(Replicas), ct);
            if (cluster.Workers.All(w => w.Machine.Engine.Running().Count > 0))
                break;
            await RemoveAsync();
            await Task.Delay(Again, time, ct);
        }

        var lost = victim.Machine.Engine.Running().Select(c => c.Slot).ToList();
        var addresses = (await cluster.Server.Api.GetTasksAsync(stack, all: false, ct))
            .Where(t => t.Node == victim.Machine.Name)
            .SelectMany(t => t.Observed.Addresses.Select(a => $"={a.Address}"))
            .ToList();
        if (addresses.Count != lost.Count)
            throw new InvalidOperationException(
                $"{victim.Machine.Name} has {lost.Count} tasks of {stack} with {addresses.Count} addresses."
            );
        await WaitUntilAsync(() => Knows(witness, addresses, all: true));

        var begin = time.GetTimestamp();
        await victim.Machine.PowerOffAsync(ct);
        var replaced = WaitForReplacementAsync();
        while (await cluster.GetNodesAsync(ct) is { } nodes && nodes[victim.Machine.Name] == NodeState.Ready)
            await Task.Delay(PollInterval, time, ct);
        var suspected = time.GetTimestamp();
        await WaitUntilAsync(() => !Knows(witness, addresses, all: false));
        var forgotten = time.GetElapsedTime(suspected);
        var after = await replaced;

        await victim.Machine.PowerOnAsync(ct);
        victim.StartAgain();
        await cluster.WaitUntilReadyAsync(WaitTimeout, ct);
        await RemoveAsync();
        return (after, forgotten);

        async Task RemoveAsync()
        {
            await cluster.Server.Api.TryRemoveAsync(stack, ct);
            await WaitUntilAsync(() => cluster.Running().Count == 0);
        }

        async Task<TimeSpan> WaitForReplacementAsync()
        {
            await WaitUntilAsync(() =>
            {
                var elsewhere = cluster
                    .Lab.Machines.Where(m => m != victim.Machine)
                    .SelectMany(m => m.Engine.Running())
                    .Select(c => c.Slot)
                    .ToHashSet();
                return lost.TrueForAll(elsewhere.Contains);
            });
            return time.GetElapsedTime(begin);
        }

        async Task WaitUntilAsync(Func<bool> condition)
        {
            var start = time.GetTimestamp();
            while (!condition())
            {
                if (time.GetElapsedTime(start) > WaitTimeout)
                    throw new TimeoutException(
                        await cluster.FormatDiagnosticsAsync($"After {WaitTimeout.TotalSeconds} s it was still not so.")
                    );
                await Task.Delay(PollInterval, time, ct);
            }
        }
    }

    /// <summary>Whether the worker serves these addresses, according to its routes file.</summary>
    private static bool Knows(WorkerProcess worker, List<string> addresses, bool all)
    {
        var file = Path.Combine(worker.DataDirectory, "routes.json");
        if (!File.Exists(file))
            return false;
        var rawText = File.ReadAllText(file);
        return all ? addresses.TrueForAll(Has) : addresses.Exists(Has);

        bool Has(string address) =>
            rawText.Contains($"{address} ", StringComparison.Ordinal)
            || rawText.Contains($"{address}\"", StringComparison.Ordinal);
    }
}
