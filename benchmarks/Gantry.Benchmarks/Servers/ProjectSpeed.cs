using Gantry.Host.Files;
using Gantry.Testing.Docker;

namespace Gantry.Benchmarks.Servers;

/// <summary>Measures the everyday commands on a project of three small services, as its developer runs them.</summary>
internal static class ProjectSpeed
{
    private const string Compose = "docker-compose-5.5.1";

    private const int Reads = 30;
    private const string Project = """
        x-service: &service {image: 'busybox:1.36', init: true, command: sleep 1d, environment: {VERSION: $VERSION}}
        services:
          web:
            <<: *service
            command: httpd -f -p 8000
            depends_on: [cache]
            deploy: {replicas: 2}
            x-gantry: {ingress: {host: shop.test, port: 8000}}
          worker: {<<: *service, depends_on: [cache]}
          cache: *service
        """;

    public static Benchmark Benchmark { get; } =
        new("project", "status and ps in a project of three services", RunAsync);

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        using var folder = new WorkFolder("project");
        folder.Write("compose.yaml", $"name: shop\n{Project}");
        folder.Write(".env", "VERSION=0\n");
        await using var server = await BenchServer.StartAsync(run, ct);
        await ExecuteAsync(server, run.Binary, "deploy", "shop", "--yes");
        await ExecuteAsync(server, Compose, "-p", "reference", "up", "-d");
        List<Figure> figures = [await CompareWithComposeAsync("status"), await CompareWithComposeAsync("ps")];
        await ExecuteAsync(server, Compose, "-p", "reference", "down");
        await server.RemoveAsync("shop", ct);
        return figures;

        async Task<Figure> CompareWithComposeAsync(string command)
        {
            List<(double Ours, double Theirs)> pairs = [];
            for (var round = 0; round < Reads; round++)
                pairs.Add(
                    (
                        await ExecuteAsync(server, run.Binary, command),
                        await ExecuteAsync(server, Compose, "-p", "reference", "ps")
                    )
                );
            var milliseconds = Samples.Median(pairs.Select(pair => pair.Ours)) * 1000;
            return new Figure(
                $"gantry {command} ({milliseconds:0} ms), over docker compose ps",
                Samples.Median(pairs.Select(pair => pair.Ours / pair.Theirs)),
                "×",
                Target.AtMost(1)
            );
        }

        async Task<double> ExecuteAsync(BenchServer target, params string[] command)
        {
            var begin = run.Time.GetTimestamp();
            await HostTool.RunAsync(
                ct,
                [
                    "env",
                    "-C",
                    folder.FullPath,
                    $"GANTRY_CONFIG={target.ConfigPath}",
                    $"GANTRY_HOST=unix://{target.SocketPath}",
                    .. command,
                ]
            );
            return run.Time.GetElapsedTime(begin).TotalSeconds;
        }
    }
}
