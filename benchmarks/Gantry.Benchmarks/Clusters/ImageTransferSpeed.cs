using System.Security.Cryptography;
using Gantry.SystemTests.Labs;
using Gantry.Testing.Docker;

namespace Gantry.Benchmarks.Clusters;

/// <summary>An image of 200 MB that only the server's node has, deployed to three others.</summary>
internal static class ImageTransferSpeed
{
    private const int Bytes = 200_000_000;
    private const int Rounds = 3;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    public static Benchmark Benchmark { get; } =
        new(
            "image-transfer",
            "a local image of 200 MB onto three nodes, over docker save | docker load to one",
            RunAsync
        );

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        await using var cluster = await LabCluster.StartAsync(workers: 3, ct, spares: 1);
        List<double> ratios = [];
        for (var round = 0; round < Rounds; round++)
        {
            var image = await MakeAsync(cluster.ServerMachine, $"bench/large:{round}", ct);
            var start = run.Time.GetTimestamp();
            await PipeAsync(cluster.ServerMachine, cluster.Lab.Machines[^1], image, ct);
            var piped = run.Time.GetElapsedTime(start);

            var other = await MakeAsync(cluster.ServerMachine, $"bench/floor:{round}", ct);
            start = run.Time.GetTimestamp();
            await Task.WhenAll(cluster.Workers.Select(w => PipeAsync(cluster.ServerMachine, w.Machine, other, ct)));
            var floor = run.Time.GetElapsedTime(start);

            start = run.Time.GetTimestamp();
            await cluster.Server.Api.DeployAsync($"bench-{round}", OnWorkers(image), ct);
            while (
                cluster.Running().Count(c => c.Name.StartsWith($"bench-{round}", StringComparison.Ordinal))
                < cluster.Workers.Count
            )
                await Task.Delay(Pause, run.Time, ct);
            var deployed = run.Time.GetElapsedTime(start);
            Console.WriteLine(
                $"   {piped.TotalSeconds:0.0} s piped to one engine, {floor.TotalSeconds:0.0} s to three at once, {deployed.TotalSeconds:0.0} s deployed to three nodes"
            );
            ratios.Add(deployed / piped);
            await cluster.Server.Api.TryRemoveAsync($"bench-{round}", ct);
        }

        return [new Figure("200 MB onto three nodes, until their containers run", Samples.Median(ratios), "×")];
    }

    private static async Task<string> MakeAsync(LabMachine machine, string name, CancellationToken ct)
    {
        var file = Path.GetTempFileName();
        try
        {
            await File.WriteAllBytesAsync(file, RandomNumberGenerator.GetBytes(Bytes), ct);
            var container = (await machine.Engine.RunDockerAsync(ct, "create", "busybox:1.36", "true")).Trim();
            await machine.Engine.RunDockerAsync(ct, "cp", file, $"{container}:/data");
            await machine.Engine.RunDockerAsync(ct, "commit", container, name);
            return name;
        }
        finally
        {
            File.Delete(file);
        }
    }

    private static async Task PipeAsync(LabMachine from, LabMachine to, string image, CancellationToken ct) =>
        await HostTool.RunAsync(
            ct,
            "sh",
            "-c",
            $"docker -H unix://{from.Engine.SocketPath} save {image} | docker -H unix://{to.Engine.SocketPath} load -q"
        );

    private static string OnWorkers(string image) =>
        $"""
            services:
              web:
                image: {image}
                command: sleep infinity
                stop_signal: SIGKILL
                deploy:
                  replicas: 3
                  placement:
                    max_replicas_per_node: 1
                    constraints: [node.role != manager]
            """;
}
