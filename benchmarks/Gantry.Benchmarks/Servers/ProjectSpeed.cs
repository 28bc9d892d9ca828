using Gantry.Host.Files;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.Benchmarks.Servers;

/// <summary>Measures the everyday commands on a project of three small services, as its developer runs them.</summary>
internal static class ProjectSpeed
{
    private const string Compose = "docker-compose-5.5.1";
    private const int Deploys = 7;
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
        new("project", "a changed variable, status and ps in a project of three services", RunAsync);

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        using var folder = new WorkFolder("project");
        folder.Write("compose.yaml", $"name: shop\n{Project}");
        folder.Write(".env", "VERSION=0\n");
        var baseline = run with { Binary = GantryBinary.GetBaseline(IngressSpeed.Baseline) };
        double before;
        await using (var old = await BenchServer.StartAsync(baseline, ct))
        {
            before = await MeasureDeployAsync(baseline, old);
            await old.RemoveAsync("shop", ct);
        }

        await using var server = await BenchServer.StartAsync(run, ct);
        var after = await MeasureDeployAsync(run, server);
        await ExecuteAsync(server, Compose, "-p", "reference", "up", "-d");
        List<Figure> figures =
        [
            new(
                $"a changed variable ({after:0.0} s), over {IngressSpeed.Baseline} ({before:0.0} s)",
                after / before,
                "×",
                Target.AtMost(0.65)
            ),
            await CompareWithComposeAsync("status"),
            await CompareWithComposeAsync("ps"),
        ];
        await ExecuteAsync(server, Compose, "-p", "reference", "down");
        await server.RemoveAsync("shop", ct);
        return figures;

        async Task<double> MeasureDeployAsync(BenchmarkRun build, BenchServer target)
        {
            List<double> seconds = [];
            for (var version = 0; version <= Deploys; version++)
                seconds.Add(await ExecuteAsync(target, $"VERSION={version}", build.Binary, "deploy", "shop", "--yes"));

            // The first one creates the stack.
            return Samples.Median(seconds.Skip(1));
        }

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
