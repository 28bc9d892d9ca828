using System.Diagnostics;
using System.Globalization;
using System.Text;
using Gantry.Client.Routes;
using Gantry.Model.Nodes;

namespace Gantry.Benchmarks.Servers;

/// <summary>The CPU time of a manager with simulated workers. That of a small deploy is without what it uses at rest.</summary>
/// <param name="AtRest">The share of one core.</param>
/// <param name="RoutedDeploy">A small deploy with a published port and a route, beside a tenth of the services with both.</param>
internal sealed record ManagerCost(
    TimeSpan DeployAll,
    double AtRest,
    TimeSpan SmallDeploy,
    TimeSpan RoutedDeploy,
    double Megabytes
)
{
    private const int ServicesPerStack = 10;
    private const int SmallDeploys = 20;

    /// <summary>The interval of the full reconcile round, so that each measurement has one.</summary>
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan Settle = TimeSpan.FromSeconds(10);

    public static async Task<ManagerCost> MeasureAsync(BenchmarkRun run, ClusterSize size, CancellationToken ct)
    {
        await using var server = await BenchServer.StartAsync(run, ct);

        // The server's own node has a real engine.
        await server.CallAsync(NodeApi.Update.Bind("bench", new(NodeAvailability.Drain)), ct);
        using var process = Process.GetProcessById(server.ProcessId);
        var assigned = new Countdown();
        await using var workers = await WorkerFleet.JoinAsync(
            server,
            size.Nodes,
            atOnce: 16,
            assigned.Add,
            run.Time,
            ct
        );

        var deployAll = await MeasureCpuAsync(() =>
            DeployStacksAsync("large", size.Services, size.Tasks / size.Services, firstPort: null)
        );
        var atRest = await MeasureRestAsync();
        var smallDeploy = await MeasureSmallDeploysAsync("small", firstPort: null) - atRest;
        var megabytes = server.ResidentMegabytes;

        await DeployStacksAsync(
            "routed",
            Math.Max(ServicesPerStack, size.Services / 10),
            replicas: 2,
            firstPort: 20_000
        );
        var routedAtRest = await MeasureRestAsync();
        var routedDeploy = await MeasureSmallDeploysAsync("small-routed", firstPort: 21_000) - routedAtRest;
        var cost = new ManagerCost(
            deployAll,
            atRest / Period,
            smallDeploy / SmallDeploys,
            routedDeploy / SmallDeploys,
            megabytes
        );
        Console.WriteLine($"   {size}: {cost}");
        return cost;

        async Task<TimeSpan> MeasureCpuAsync(Func<Task> work)
        {
            var before = process.TotalProcessorTime;
            await work();
            return process.TotalProcessorTime - before;
        }

        async Task<TimeSpan> MeasureRestAsync()
        {
            await Task.Delay(Settle, run.Time, ct);
            return await MeasureCpuAsync(() => Task.Delay(Period, run.Time, ct));
        }

        async Task DeployStacksAsync(string prefix, int services, int replicas, int? firstPort)
        {
            var all = assigned.WhenAsync(services * replicas);
            for (var first = 0; first < services; first += ServicesPerStack)
                await server.DeployAsync(
                    $"{prefix}-{first}",
                    BuildCompose(ServicesPerStack, replicas, firstPort + first),
                    ct
                );
            await all.WaitAsync(TimeSpan.FromMinutes(10), run.Time, ct);
            while (
                (await server.CallAsync(ServiceApi.List, ct)).Items.Any(service =>
                    service.InService < service.Spec.Replicas
                )
            )
                await Task.Delay(TimeSpan.FromSeconds(1), run.Time, ct);
        }

        Task<TimeSpan> MeasureSmallDeploysAsync(string prefix, int? firstPort) =>
            MeasureCpuAsync(async () =>
            {
                var period = Task.Delay(Period, run.Time, ct);
                for (var number = 0; number < SmallDeploys; number++)
                {
                    var pause = Task.Delay(TimeSpan.FromSeconds(1), run.Time, ct);
                    var task = assigned.WhenAsync(1);
                    await server.DeployAsync(
                        $"{prefix}-{number}",
                        BuildCompose(services: 1, replicas: 1, firstPort + number),
                        ct
                    );
                    await Task.WhenAll(task, pause);
                }

                await period;
            });
    }

    public override string ToString() =>
        $"all {DeployAll.TotalSeconds:0.0} s, small {SmallDeploy.TotalMilliseconds:0} ms, routed {RoutedDeploy.TotalMilliseconds:0} ms, at rest {AtRest:P1}, {Megabytes:0} MB";

    private static string BuildCompose(int services, int replicas, int? firstPort)
    {
        var text = new StringBuilder("services:\n");
        for (var i = 0; i < services; i++)
        {
            var routes = firstPort + i is { } port
                ? $", ports: ['{port}:80'], x-gantry: {{ingress: {{host: s{port}.test, port: 80}}}}"
                : "";
            text.Append(
                CultureInfo.InvariantCulture,
                $"  service-{i}: {{image: '{Sleeper.Image}', deploy: {{replicas: {replicas}}}{routes}}}\n"
            );
        }

        return text.ToString();
    }
}
