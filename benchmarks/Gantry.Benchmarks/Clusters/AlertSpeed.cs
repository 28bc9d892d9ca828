using Gantry.SystemTests.Clients;

namespace Gantry.Benchmarks.Clusters;

/// <summary>Powers off one of three machines, with a webhook channel and the monitor stack as it is shipped.</summary>
internal static class AlertSpeed
{
    public static Benchmark Benchmark { get; } =
        new("alert", "a node dies: Gantry's own webhook, over Prometheus and Alertmanager", RunAsync);

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        await using var lab = await MonitoredCluster.StartAsync(variables: null, ct);
        await lab.InitAsync();
        await lab.WaitUntilAsync(
            async () => (await lab.QueryAsync("gantry_node_up == 1")).Count == 3,
            "Prometheus sees all nodes"
        );

        var own = lab.WaitUntilAsync(
            () => Task.FromResult(lab.CountOwnMessages(isResolved: false) > 0),
            "Gantry reports the node"
        );
        var rule = lab.WaitUntilAsync(
            () => Task.FromResult(lab.CountAlertmanagerMessages("firing") > 0),
            "Alertmanager reports it"
        );
        await lab.FindVictim().Machine.PowerOffAsync(ct);
        var (ours, theirs) = (await own, await rule);
        Console.WriteLine($"   {ours.TotalSeconds:0.0} s and {theirs.TotalSeconds:0.0} s");
        return
        [
            new Figure(
                "until the webhook arrives, over the shipped rule and Alertmanager",
                ours / theirs,
                "×",
                Target.AtMost(0.25)
            ),
        ];
    }
}
