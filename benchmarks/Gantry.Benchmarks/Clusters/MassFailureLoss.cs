using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;

namespace Gantry.Benchmarks.Clusters;

/// <summary>
/// The requests that the last of three nodes loses in the minute after the others go off. With a timeout of more than a minute
/// and no mesh to check, it keeps sending clients to them, as Gantry did before it suspected nodes that fall silent together.
/// </summary>
internal static class MassFailureLoss
{
    private const string Web = """
        services:
          web: {image: busybox:1.36, command: httpd -f -h /etc, stop_signal: SIGKILL, ports: ['8080:80'], deploy: {replicas: 3}}
        """;

    // Ten requests a second, whether or not the earlier ones were answered.
    private const string Client =
        "for i in $(seq 600); do (curl -sf -m 1 --noproxy '*' -o /dev/null $0:8080/hosts || printf x) & sleep 0.1; done; wait";

    public static Benchmark Benchmark { get; } =
        new("mass-failure", "requests that are lost when two of three nodes go off", RunAsync);

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        var (now, before) = (await CountLostAsync(isNoticed: true, ct), await CountLostAsync(isNoticed: false, ct));
        return
        [
            new Figure(
                $"requests lost of 600 ({now}), over those while the nodes count as ready ({before})",
                (double)now / before,
                "×",
                Target.AtMost(0.1)
            ),
        ];
    }

    private static async Task<int> CountLostAsync(bool isNoticed, CancellationToken ct)
    {
        await using var cluster = await LabCluster.StartAsync(workers: 2, ct);
        if (!isNoticed)
        {
            (
                await cluster.RunGantryAsync(
                    ct,
                    "cluster",
                    "update",
                    "--suspect-after",
                    "2m",
                    "--down-after",
                    "3m",
                    "--mesh",
                    "off"
                )
            ).ExpectSuccess();
        }

        await cluster.Server.DeployAndWaitAsync("site", Web, ct);
        await Task.WhenAll(cluster.Lab.Machines.Skip(1).Select(machine => machine.CutAsync(ct)));
        return (await cluster.ServerMachine.Network.RunAsync(ct, "sh", "-c", Client, cluster.ServerMachine.Address))
            .Trim()
            .Length;
    }
}
