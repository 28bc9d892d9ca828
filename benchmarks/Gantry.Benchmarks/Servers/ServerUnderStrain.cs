using Gantry.Client.Routes;
using Gantry.Testing.Docker;

namespace Gantry.Benchmarks.Servers;

/// <summary>
/// The memory that a server takes for a huge request and keeps after a burst of work, and how fast it stops.
/// </summary>
internal static class ServerUnderStrain
{
    private const string Stack = "bench-burst";

    private const string Burst =
        "services: {one: {image: 'busybox:1.36', deploy: {replicas: 5000, placement: {constraints: [node.labels.nowhere == yes]}}}}";

    private static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(45);

    public static Benchmark Benchmark { get; } =
        new("strain", "memory for a huge request and after a burst; time to stop", RunAsync);

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        await using var server = await BenchServer.StartAsync(run, ct);
        var peak = ProcessMemory.ReadMegabytes(server.ProcessId, "VmHWM");
        await HostTool.TryRunAsync(
            ct,
            "sh",
            "-c",
            $"""
            head -c 100M /dev/zero | tr '\0' ' ' |
              curl -s -o /dev/null --unix-socket {server.SocketPath} -T - -H 'Content-Type: application/json' http://localhost/v1/stacks/large
            """
        );
        var forRequest = ProcessMemory.ReadMegabytes(server.ProcessId, "VmHWM") - peak;

        var before = ProcessMemory.ReadMegabytes(server.ProcessId, "RssAnon");
        await server.DeployAsync(Stack, Burst, ct);
        await server.WaitUntilAsync(
            async token =>
                (await server.Http.GetStringAsync(TaskApi.List.Path, token)).Contains(
                    $"{Stack}_one.5000",
                    StringComparison.Ordinal
                ),
            ct
        );
        var taken = ProcessMemory.ReadMegabytes(server.ProcessId, "RssAnon") - before;
        await Task.Delay(IdleInterval, run.Time, ct);
        var keptIdle = ProcessMemory.ReadMegabytes(server.ProcessId, "RssAnon") - before;
        await server.RemoveAsync(Stack, ct);
        await Task.Delay(IdleInterval, run.Time, ct);
        var keptEmpty = ProcessMemory.ReadMegabytes(server.ProcessId, "RssAnon") - before;

        using var watch = await server.Http.GetAsync(
            TaskApi.List.WithQuery("watch", true).Path,
            HttpCompletionOption.ResponseHeadersRead,
            ct
        );
        var stop = await Samples.TimeAsync(1, run.Time, server.StopAsync);
        return
        [
            new Figure("peak memory for a request of 100 MiB (S20)", forRequest, "MB", Target.AtMost(50)),
            new Figure("memory kept when idle, over what 5,000 tasks took", keptIdle / taken, "×", Target.AtMost(0.9)),
            new Figure("the same after their removal", keptEmpty / taken, "×", Target.AtMost(0.33)),
            new Figure("from SIGTERM to the exit, with an open watch", stop[0].TotalSeconds, "s", Target.AtMost(2)),
        ];
    }
}
