using System.Net;
using Gantry.SystemTests.Labs;

namespace Gantry.Benchmarks.Clusters;

/// <summary>
/// Counts the requests that clients lose while the service that they call by its name is updated ten times: by Gantry
/// and by Docker Swarm, with the same file on the same engine. By name and not by a published port, because Swarm's
/// ports need IPVS in the kernel.
/// </summary>
internal static class UpdateLossBesideSwarm
{
    private const int Replicas = 4;
    private const int Updates = 10;

    /// <summary>Each client sends up to 100 requests per second.</summary>
    private const int Clients = 5;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    public static Benchmark Benchmark { get; } =
        new("update-loss", "requests by name that are lost during ten updates, beside Docker Swarm", RunAsync);

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        await using var cluster = await LabCluster.StartAsync(workers: 0, ct);
        await using var registries = await MachineRegistries.StartAsync(cluster.Lab.Machines, run.Time, ct);
        using var swarm = await Swarm.FormAsync(cluster.Lab.Machines, run.Time, ct);
        var engine = cluster.ServerMachine.Engine;
        var folder = Directory.CreateTempSubdirectory("gb-loss-");
        try
        {
            var ours = await LostAsync(version => cluster.Server.Api.DeployAsync("loss", Compose(version), ct));
            await cluster.Server.Api.TryRemoveAsync("loss", ct);
            await WaitUntilAsync(0, "name=loss");

            var file = Path.Combine(folder.FullName, "compose.yaml");
            var theirs = await LostAsync(async version =>
            {
                await File.WriteAllTextAsync(file, $"version: '3.8'\n{Compose(version)}", ct);
                await engine.RunDockerAsync(ct, "stack", "deploy", "-c", file, "loss");
            });
            Console.WriteLine(
                $"   Gantry lost {ours.Lost} of {ours.Asked:#,0} requests, Docker Swarm {theirs.Lost} of {theirs.Asked:#,0}"
            );
            return
            [
                new Figure(
                    $"lost of {ours.Asked:#,0} requests by name; Docker Swarm lost {theirs.Lost:#,0} of {theirs.Asked:#,0}",
                    ours.Lost,
                    "",
                    Target.AtMost(0)
                ),
            ];
        }
        finally
        {
            folder.Delete(recursive: true);
        }

        async Task<(int Asked, int Lost)> LostAsync(Func<int, Task> deploy)
        {
            await UpdateAsync(0);
            var client = await engine.RunDockerAsync(
                ct,
                "inspect",
                "-f",
                "{{.State.Pid}}",
                (await ListAsync("label=part=client")).Single()
            );
            var (requested, lost) = (0, 0);
            var clients = Enumerable
                .Range(0, Clients)
                .Select(_ => new EndpointWatch($"/proc/{client.Trim()}/ns/net", SendRequest, run.Time))
                .ToList();
            for (var version = 1; version <= Updates; version++)
                await UpdateAsync(version);
            clients.ForEach(c => c.Dispose());
            return (requested, lost);

            async Task UpdateAsync(int version)
            {
                await deploy(version);
                await WaitUntilAsync(Replicas, $"label=version={version}", "health=healthy");
                await WaitUntilAsync(Replicas, "label=part=web");
            }

            bool SendRequest()
            {
                Interlocked.Increment(ref requested);
                var isAnswered = false;
                try
                {
                    return isAnswered =
                        EndpointWatch.GetAddresses("web") is [var first, ..]
                        && EndpointWatch.AskHostname(new IPEndPoint(first, 8080), "web").Length > 0;
                }
                finally
                {
                    if (!isAnswered)
                        Interlocked.Increment(ref lost);
                }
            }
        }

        async Task WaitUntilAsync(int count, params string[] filters)
        {
            while ((await ListAsync(filters)).Length != count)
                await Task.Delay(Pause, run.Time, ct);
        }

        async Task<string[]> ListAsync(params string[] filters) =>
            (
                await engine.RunDockerAsync(ct, ["ps", "-q", .. filters.SelectMany(f => (string[])["--filter", f])])
            ).Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }

    private static string Compose(int version) =>
        $$"""
            services:
              web:
                image: {{MachineRegistries.Image}}
                init: true
                command: [sh, -ec, "mkdir /www; hostname > /www/hostname; exec httpd -f -p 8080 -h /www"]
                labels: {part: web, version: "{{version}}"}
                healthcheck: {test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:8080/hostname"], interval: 1s, timeout: 10s}
                deploy:
                  replicas: {{Replicas}}
                  endpoint_mode: dnsrr
                  update_config: {order: start-first}
              client:
                image: {{MachineRegistries.Image}}
                command: sleep infinity
                stop_signal: SIGKILL
                labels: {part: client}
                deploy: {endpoint_mode: dnsrr}
            """;
}
