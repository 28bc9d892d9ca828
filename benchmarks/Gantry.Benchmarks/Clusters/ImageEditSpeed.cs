using System.Globalization;
using Gantry.Benchmarks.Servers;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.Benchmarks.Clusters;

/// <summary>
/// A Python application is edited on a laptop, until its new version answers on a server. Gantry and its peer each have
/// a laptop and a server of their own. The application and its libraries are in one layer.
/// </summary>
internal static class ImageEditSpeed
{
    private const int Rounds = 3;

    /// <summary>Debian's packages, which build/tools.sh unpacks. <c>upgraded</c> has the next version of one.</summary>
    private const string Libraries = "/opt/python-libraries";

    private const string Base = "localhost/python";
    private const string PeerImage = "127.0.0.1:5000/app";

    private const string App = """
        import http.server, os, signal
        VERSION = "0"
        class Page(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.send_response(200); self.end_headers(); self.wfile.write(VERSION.encode())
        signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
        http.server.test(Page, port=8000, bind="0.0.0.0")
        """;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    public static Benchmark Benchmark { get; } =
        new("image-edit", "an edit of a Python application, over docker build, push and compose up", RunAsync);

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        await using var cluster = await LabCluster.StartAsync(workers: 0, ct, spares: 3);
        var machines = cluster.Lab.Machines;
        await using var registry = await MachineRegistries.StartAsync([machines[2]], run.Time, ct);
        var token = (await cluster.RunGantryAsync(ct, "token", "create", "laptop", "--role", "admin")).ExpectSuccess();
        var gantry = new Side(cluster, machines[0], machines[1], run.Time, token.Output.Trim());
        var peer = new Side(cluster, machines[2], machines[3], run.Time, token: null);
        await PrepareAsync(gantry, peer, ct);
        var version = 0;

        var first = await CompareAsync("the first deploy", "true");
        var fast = await RepeatAsync("a line");
        var smallMemory = (Client: gantry.PeakMegabytes, Node: ReadNodeMegabytes());
        foreach (var side in (Side[])[gantry, peer])
            await side.Laptop.Network.RunAsync(
                ct,
                "sh",
                "-c",
                "tc qdisc add dev eth0 root tbf rate 20mbit burst 32kb latency 100ms"
            );
        var slow = await RepeatAsync("a line at 20 Mbit/s");
        var upgrade = await CompareAsync(
            "a library at 20 Mbit/s",
            $"rm -r vendor/sqlalchemy vendor/SQLAlchemy*; cp -r {Libraries}/upgraded/usr/lib/python3/dist-packages/. vendor"
        );

        await gantry.Laptop.Network.RunAsync(ct, "tc", "qdisc", "delete", "dev", "eth0", "root");
        await gantry.RunAsync("for copy in 1 2 3 4 5 6 7 8 9; do cp -r vendor vendor-$copy; done", ct);
        await gantry.DeployAsync(++version, ct);
        Console.WriteLine($"   a line, with ten times the layer: {await gantry.DeployAsync(++version, ct)}");
        Console.WriteLine(
            $"   client {smallMemory.Client:0} and {gantry.PeakMegabytes:0} MB, node {smallMemory.Node:0} and {ReadNodeMegabytes():0} MB"
        );
        return
        [
            new("bytes for one edited line, over the peer's", slow.Bytes, "×", Target.AtMost(0.05)),
            new("bytes for one upgraded library, over the peer's", upgrade.Bytes, "×", Target.AtMost(0.2)),
            new(
                "bytes for one upgraded library, over those of rsync -z",
                (double)upgrade.SentBytes / upgrade.FloorBytes,
                "×"
            ),
            new("time for the edited line at 20 Mbit/s, over the peer's", slow.Time, "×", Target.AtMost(0.3)),
            new("time for the edited line without a limit, over the peer's", fast.Time, "×", Target.AtMost(1.1)),
            new("time for the first deploy, over the peer's", first.Time, "×", Target.AtMost(1.1)),
            new(
                "memory of the client, with ten times the layer",
                gantry.PeakMegabytes / smallMemory.Client,
                "×",
                Target.AtMost(1.5)
            ),
            new(
                "memory of the node, with ten times the layer",
                ReadNodeMegabytes() / smallMemory.Node,
                "×",
                Target.AtMost(1.5)
            ),
        ];

        double ReadNodeMegabytes() => ProcessMemory.ReadMegabytes(cluster.Server.ProcessId, "VmHWM");

        async Task<Ratios> RepeatAsync(string name)
        {
            List<Ratios> rounds = [];
            for (var round = 0; round < Rounds; round++)
                rounds.Add(await CompareAsync(name, "true"));
            return rounds.OrderBy(ratios => ratios.Time).ElementAt(Rounds / 2);
        }

        async Task<Ratios> CompareAsync(string name, string change)
        {
            await gantry.RunAsync(change, ct);
            await peer.RunAsync(change, ct);
            var own = await gantry.DeployAsync(++version, ct);
            var other = await peer.DeployAsync(version, ct);
            var floor = await peer.RunAsync(
                $"LD_LIBRARY_PATH=$(echo {Libraries}/rsync/usr/lib/*-gnu) {Libraries}/rsync/usr/bin/rsync -rlcz --delete --no-whole-file --stats --no-human-readable . ../floor | sed -n 's/^Total bytes sent: //p'",
                ct
            );
            Console.WriteLine($"   {name}: Gantry {own}, peer {other}, rsync {floor.Trim()} bytes");
            return new(
                own.Time / other.Time,
                (double)own.Bytes / other.Bytes,
                own.Bytes,
                long.Parse(floor, CultureInfo.InvariantCulture)
            );
        }
    }

    private static async Task PrepareAsync(Side gantry, Side peer, CancellationToken ct)
    {
        const string Unneeded =
            "--exclude=libLLVM* --exclude=libicu* --exclude=libz3* --exclude=postgresql --exclude=*perl* --exclude=i18n --exclude=dist-packages";
        foreach (var side in (Side[])[gantry, peer])
        {
            await File.WriteAllTextAsync(Path.Combine(side.Folder, "app.py"), App, ct);
            var sizes = await side.RunAsync(
                $$"""
                cp -r {{Libraries}}/current/usr/lib/python3/dist-packages vendor
                printf 'FROM {{Base}}\nCOPY . /app\nCMD ["python3", "/app/app.py"]\n' >Dockerfile
                printf 'services:\n  app:\n    ports: ["8000:8000"]\n    %s\n' '{{(
                    side == gantry ? "build: ." : $"image: {PeerImage}:$TAG"
                )}}' >compose.yaml
                env -u DOCKER_HOST docker run --rm --network none lab/debian:12 tar -c {{Unneeded}} /bin /etc /lib /lib64 /usr /tmp | docker import -c 'ENV PATH=/usr/bin' - {{Base}} >/dev/null
                echo "   base: $(docker run --rm --network none {{Base}} du -sxm --apparent-size / | cut -f1) MiB, layer: $(du -sm --apparent-size . | cut -f1) MiB"
                """,
                ct
            );
            Console.Write(sizes);
        }

        // An engine takes a registry without TLS only on its loopback.
        await peer.Laptop.Network.RunAsync(
            ct,
            "sh",
            "-ec",
            $"sysctl -qw net.ipv4.conf.all.route_localnet=1; iptables -t nat -I OUTPUT -p tcp --dport 5000 -j DNAT --to {peer.Server.Address}; iptables -t nat -I POSTROUTING -p tcp --dport 5000 -j MASQUERADE"
        );
        await peer.Server.Network.RunAsync(
            ct,
            "sh",
            "-ec",
            "sysctl -qw net.ipv4.conf.all.route_localnet=1; iptables -t raw -F; iptables -t nat -I PREROUTING -p tcp --dport 5000 -j DNAT --to 127.0.0.1"
        );
    }

    private sealed record Ratios(double Time, double Bytes, long SentBytes, long FloorBytes);

    /// <param name="Bytes">What the laptop has sent.</param>
    private sealed record Cost(TimeSpan Time, long Bytes)
    {
        public override string ToString() => $"{Time.TotalSeconds:0.0} s and {Bytes / 1000:#,0} kB";
    }

    /// <param name="token">Null for the peer.</param>
    private sealed class Side(
        LabCluster cluster,
        LabMachine server,
        LabMachine laptop,
        TimeProvider time,
        string? token
    )
    {
        // The kernel forgets the peak of a process that has ended.
        private const string Up = """
            "$0" up --yes >/dev/null & while peak=$(grep -s VmHWM /proc/$!/status); do last=$peak; sleep 0.2; done
            wait $!; echo $last | cut -d' ' -f2
            """;

        public LabMachine Server => server;

        public LabMachine Laptop => laptop;

        public string Folder { get; } =
            Directory.CreateDirectory(Path.Combine(cluster.ClientFolder, laptop.Name)).FullName;

        /// <summary>The memory of the client in the last deploy.</summary>
        public double PeakMegabytes { get; private set; }

        public async Task<string> RunAsync(string script, CancellationToken ct)
        {
            var command = new GantryCommand(cluster.ClientFolder)
            {
                Network = laptop.Network,
                Timeout = TimeSpan.FromMinutes(15),
                ["DOCKER_HOST"] = $"unix://{laptop.Engine.SocketPath}",
                ["GANTRY_TOKEN"] = token ?? "",
            };
            return (await command.RunScriptAsync($"cd {Folder}\n{script}", ct)).ExpectSuccess().Output;
        }

        public async Task<Cost> DeployAsync(int version, CancellationToken ct)
        {
            await RunAsync($"sed -i 's/^VERSION.*/VERSION = \"{version}\"/' app.py; sync", ct);
            var before = await CountSentAsync(ct);
            var start = time.GetTimestamp();
            var deploying = RunAsync(token is null ? FormatPeerDeploy(version) : Up, ct);
            while (!deploying.IsFaulted && await ReadVersionAsync(ct) != $"{version}")
                await Task.Delay(Pause, time, ct);
            var elapsed = time.GetElapsedTime(start);
            var output = await deploying;
            PeakMegabytes = token is null ? 0 : long.Parse(output, CultureInfo.InvariantCulture) / 1024.0;
            return new Cost(elapsed, await CountSentAsync(ct) - before);
        }

        private string FormatPeerDeploy(int version) =>
            $"""
                export TAG={version}
                docker build --provenance=false -t {PeerImage}:$TAG .
                docker push {PeerImage}:$TAG
                DOCKER_HOST=unix://{server.Engine.SocketPath} docker-compose-5.5.1 up --wait
                """;

        private async Task<string> ReadVersionAsync(CancellationToken ct) =>
            (
                await HostTool.TryRunAsync(
                    ct,
                    [.. server.Network.EnterNetwork, "busybox", "wget", "-qO-", $"http://{server.Address}:8000"]
                )
            ).Output;

        private Task<long> CountSentAsync(CancellationToken ct) => laptop.CountBytesAsync(isSent: true, ct);
    }
}
