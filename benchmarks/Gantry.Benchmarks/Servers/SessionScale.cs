using System.Diagnostics;
using System.Globalization;
using System.Text;
using Gantry.Client.Routes;
using Gantry.Model.Nodes;

namespace Gantry.Benchmarks.Servers;

/// <summary>
/// What fifty nodes cost the published server: joined with a token, each with a TLS session, a heartbeat a second
/// and its usage every ten. Their engines are simulated, and take the other half of the machine.
/// </summary>
internal static class SessionScale
{
    private const int Nodes = 50;
    private const int AtOnce = 16;
    private const int Stacks = 10;
    private const int ServicesPerStack = 10;
    private const int Replicas = 50;
    private const int Tasks = Stacks * ServicesPerStack * Replicas;
    private const int Reads = 200;

    private static readonly TimeSpan Idle = TimeSpan.FromSeconds(20);

    public static Benchmark Benchmark { get; } =
        new("sessions", "the CPU time of a manager with 50 nodes and 5,000 tasks", RunAsync);

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        await using var server = await BenchServer.StartAsync(run, ct);
        await PrepareAsync(server, ct);
        using var process = Process.GetProcessById(server.ProcessId);
        var count = new Countdown();
        await using var workers = await WorkerFleet.JoinAsync(server, Nodes, AtOnce, count.Add, run.Time, ct);
        return
        [
            await MeasureAsync("deploying 5,000 tasks, with plans", () => DeployAsync(version: 1)),
            await MeasureAsync("replacing them, with plans", () => DeployAsync(version: 2)),
            await MeasureAsync($"{Reads} lists of all services", ReadAsync),
            await MeasureAsync("20 s at rest", () => Task.Delay(Idle, run.Time, ct)),
            new Figure("resident memory afterwards", server.ResidentMegabytes, "MB"),
        ];

        async Task<Figure> MeasureAsync(string name, Func<Task> work)
        {
            var before = process.TotalProcessorTime;
            await work();
            return new Figure($"CPU time for {name}", (process.TotalProcessorTime - before).TotalSeconds, "s");
        }

        async Task DeployAsync(int version)
        {
            var assigned = count.WhenAsync(Tasks);
            for (var i = 0; i < Stacks; i++)
                await server.DeployAsync($"bench-{i}", BuildCompose(version), ct);
            await assigned.WaitAsync(TimeSpan.FromMinutes(5), run.Time, ct);
            await WaitUntilRunningAsync(server, Tasks, ct);
        }

        async Task ReadAsync()
        {
            for (var i = 0; i < Reads; i++)
                await server.CallAsync(ServiceApi.List, ct);
        }
    }

    // The server's own node has a real engine.
    private static async Task PrepareAsync(BenchServer server, CancellationToken ct) =>
        await server.CallAsync(NodeApi.Update.Bind("bench", new(NodeAvailability.Drain)), ct);

    private static string BuildCompose(int version)
    {
        var text = new StringBuilder("services:\n");
        for (var i = 0; i < ServicesPerStack; i++)
            text.Append(
                CultureInfo.InvariantCulture,
                $"  service-{i}: {{image: \"{Sleeper.Image}\", environment: {{VERSION: v{version}}}, deploy: {{update_config: {{parallelism: 10}}, replicas: {Replicas}}}}}\n"
            );
        return text.ToString();
    }

    private static async Task WaitUntilRunningAsync(BenchServer server, int tasks, CancellationToken ct) =>
        await server.WaitUntilAsync(
            async token => (await server.CallAsync(ServiceApi.List, token)).Items.Sum(s => s.InService) == tasks,
            ct
        );
}
