using System.Text;

namespace Gantry.Benchmarks.Servers;

/// <summary>
/// crane pushes and pulls an image of five random layers, with Gantry and docker-registry in turn. Both use TLS. Only
/// Gantry checks a login, because the bcrypt of docker-registry would flatter it.
/// </summary>
internal static class RegistrySpeed
{
    private const int Rounds = 5;

    public static Benchmark Benchmark { get; } =
        new("registry", "push and pull of 500 MB, over docker-registry 2.8", RunAsync);

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        using var scratch = new ScratchFolder();
        await using var server = await BenchServer.StartAsync(run, ct);
        var (ours, theirs) = (server.Https.Authority, $"127.0.0.1:{BenchServer.FreePorts(1)[0]}");
        var login = Convert.ToBase64String(Encoding.ASCII.GetBytes($"admin:{server.ReadToken()}"));
        await scratch.WriteAsync("config.json", $$"""{"auths": {"{{ours}}": {"auth": "{{login}}"} } }""", ct);
        await scratch.WriteAsync(
            "registry.yml",
            $$"""
            version: 0.1
            log: {level: error, accesslog: {disabled: true} }
            storage: {filesystem: {rootdirectory: data} }
            http: {addr: "{{theirs}}", tls: {certificate: tls.crt, key: tls.key} }
            """,
            ct
        );
        await scratch.CreateCertificateAsync(ct);
        scratch.Start("docker-registry", "serve", "registry.yml");
        await scratch.RunAsync(
            $"""
            for i in 1 2 3 4 5; do head -c 100000000 /dev/urandom > file; tar c file | gzip -1 > $i.tgz; done
            crane --insecure append --oci-empty-base -f 1.tgz -f 2.tgz -f 3.tgz -f 4.tgz -f 5.tgz -t {theirs}/seed:1
            crane --insecure pull --format oci {theirs}/seed:1 image; rm file *.tgz
            """,
            ct
        );

        // An idle server returns the memory that it used to start.
        await Task.Delay(TimeSpan.FromSeconds(30), run.Time, ct);
        var idle = server.ResidentMegabytes;
        var (pushes, pulls, peak) = (new List<double>(), new List<double>(), 0.0);
        for (var round = 0; round < Rounds; round++)
        {
            await scratch.RunAsync("rm -rf data/docker", ct);
            var (theirPush, theirPull) = await TransferAsync(theirs);
            var transfer = TransferAsync(ours);
            for (; !transfer.IsCompleted; await Task.Delay(TimeSpan.FromMilliseconds(20), run.Time, ct))
                peak = Math.Max(peak, server.ResidentMegabytes);
            var (push, pull) = await transfer;
            await scratch.RunAsync($"{run.Binary} -H unix://{server.SocketPath} image rm {ours}/bench/large:1", ct);
            Console.WriteLine(
                $"   push {push:0.00} s and {theirPush:0.00} s, pull {pull:0.00} s and {theirPull:0.00} s; {idle:0} MB idle, {peak:0} MB at most"
            );
            pushes.Add(push / theirPush);
            pulls.Add(pull / theirPull);
        }

        return
        [
            new Figure("push of 500 MB, over docker-registry", Samples.Median(pushes), "×", Target.AtMost(2))
            {
                Comparison = new("Pushing an image of 500 MB", "docker-registry"),
            },
            new Figure("pull of 500 MB, over docker-registry", Samples.Median(pulls), "×", Target.AtMost(2)),
            new Figure(
                $"most VmRSS of the server during that, over idle ({idle:0} MB)",
                peak / idle,
                "×",
                Target.AtMost(1.3)
            ),
        ];

        async Task<(double Push, double Pull)> TransferAsync(string host) =>
            (
                await MeasureAsync($"DOCKER_CONFIG=. crane --insecure push image {host}/bench/large:1"),
                await MeasureAsync($"DOCKER_CONFIG=. crane --insecure pull --format oci {host}/bench/large:1 pulled")
            );

        async Task<double> MeasureAsync(string command)
        {
            await scratch.RunAsync("rm -rf pulled; sync", ct);
            var start = run.Time.GetTimestamp();
            await scratch.RunAsync(command, ct);
            return run.Time.GetElapsedTime(start).TotalSeconds;
        }
    }
}
