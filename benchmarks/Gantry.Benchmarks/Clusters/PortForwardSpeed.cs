using System.Net;
using System.Net.Sockets;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.Benchmarks.Clusters;

/// <summary>A download from a container on a worker, through the manager, to a third machine.</summary>
internal static class PortForwardSpeed
{
    private const int Rounds = 7;
    private const int Mebibytes = 300;
    private const int SshPort = 7001;

    public static Benchmark Benchmark { get; } =
        new("port-forward", "throughput of port-forward, over ssh -L", RunAsync);

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        await using var cluster = await LabCluster.StartAsync(workers: 1, ct);
        var (laptop, manager, worker) = (
            cluster.Lab.Switch.Neighbour,
            cluster.Lab.Machines[0],
            cluster.Lab.Machines[1]
        );
        var client = await cluster.Server.CreateDeployerAsync(ct, laptop);
        await cluster.Server.DeployAndWaitAsync(
            "source",
            Composes.Shell(
                $"exec nc -ll -p 7000 -e dd if=/dev/zero bs=1M count={Mebibytes}",
                "ports: [{target: 7000, published: 7000, mode: host}]",
                "deploy: {placement: {constraints: [node.name == m2]}}"
            ),
            ct
        );
        await using var jump = await SshServer.StartAsync(manager, ct);
        await using var target = await SshServer.StartAsync(worker, ct);
        var program = $"{await SshServer.CreateClientAsync([jump, target], ct)}/ssh";
        using var ssh = new BackgroundProgram([
            .. laptop.EnterNetwork,
            program,
            "-vN",
            "-J",
            manager.Address,
            "-L",
            $"{SshPort}:{worker.Address}:7000",
            worker.Address,
        ]);
        await ssh.WaitForOutputAsync("Local forwarding listening", ct);

        List<(double Ours, double Theirs)> rates = [];
        await client.WatchAsync(
            ["port-forward", "source_main", "7000"],
            async line =>
            {
                while (rates.Count < Rounds)
                    rates.Add(
                        (await DownloadAsync(IPEndPoint.Parse(line.Split(' ')[1]).Port), await DownloadAsync(SshPort))
                    );
                return true;
            },
            ct
        );
        var (ours, theirs) = (
            Samples.Median(rates.Select(pair => pair.Ours)),
            Samples.Median(rates.Select(pair => pair.Theirs))
        );
        return
        [
            new Figure(
                $"one download ({ours:0} MiB/s), over ssh -J -L ({theirs:0} MiB/s)",
                ours / theirs,
                "×",
                Target.AtLeast(1)
            ),
        ];

        async Task<double> DownloadAsync(int port)
        {
            using var socket = NetworkNamespace.Open($"/run/netns/{laptop.Name}", SocketType.Stream, ProtocolType.Tcp);
            var (start, buffer) = (run.Time.GetTimestamp(), new byte[1 << 20]);
            await socket.ConnectAsync(IPAddress.Loopback, port, ct);
            await using var stream = new NetworkStream(socket);
            for (var count = 0; count < Mebibytes; count++)
                await stream.ReadExactlyAsync(buffer, ct);
            return Mebibytes / run.Time.GetElapsedTime(start).TotalSeconds;
        }
    }
}
