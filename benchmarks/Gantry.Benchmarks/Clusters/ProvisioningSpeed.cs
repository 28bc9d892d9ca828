using System.Globalization;
using Gantry.SystemTests.Labs;

namespace Gantry.Benchmarks.Clusters;

/// <summary>Forms a Swarm and imports a database, each beside the docker commands that do the same.</summary>
internal static class ProvisioningSpeed
{
    private const int Rounds = 3;

    private const string SwarmScript = """
        docker swarm init --advertise-addr 10.99.0.1
        token=$(docker swarm join-token -q worker)
        docker2 swarm join --advertise-addr 10.99.0.2 --token $token 10.99.0.1
        docker3 swarm join --advertise-addr 10.99.0.3 --token $token 10.99.0.1
        """;

    // Swarm's virtual addresses need IPVS, so both publish the port on the host.
    private const string Database = """
        version: "3.9"
        services:
          db:
            image: localhost/postgres:15
            environment: {POSTGRES_PASSWORD: bench}
            stop_signal: SIGINT
            ports: [{target: 5432, published: 5432, host_ip: 0.0.0.0, mode: host}]
            volumes: ["data:/var/lib/postgresql/data"]
            healthcheck: {test: [CMD, pg_isready, -h, 127.0.0.1, -U, postgres], interval: 1s}
            deploy: {endpoint_mode: dnsrr}
        volumes: {data: }
        """;

    // The last lines of the old server and the first of the new one bound the outage. Both write to the volume.
    private const string ReadOutage = """
        grep -h 'fast shutdown request\|ready to accept' $(docker volume inspect -f '{{.Mountpoint}}' bench_data)/log/* | tail -n 2 | cut -d' ' -f1 | xargs
        """;

    public static Benchmark Benchmark { get; } =
        new("provisioning", "swarm create, and the outage of an import", RunAsync);

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        await using var lab = await ProvisioningLab.StartAsync(workers: 2);
        return [await MeasureSwarmAsync(lab, run.Time), await MeasureImportAsync(lab, ct)];
    }

    private static async Task<Figure> MeasureSwarmAsync(ProvisioningLab lab, TimeProvider time)
    {
        List<double> ours = [],
            theirs = [];
        for (var round = 0; round < Rounds; round++)
        {
            ours.Add(await MeasureAsync("gantry swarm create bench --nodes m1,m2,m3"));
            await lab.RunAsync("gantry swarm rm bench --yes");
            theirs.Add(await MeasureAsync(SwarmScript));
            await lab.RunAsync("for engine in docker3 docker2 docker1; do $engine swarm leave --force; done");
        }

        var (own, script) = (Samples.Median(ours), Samples.Median(theirs));
        return new Figure(
            $"swarm create on three nodes ({own:0.00} s), over the docker commands ({script:0.00} s)",
            own / script,
            "×",
            Target.AtMost(1.5)
        );

        async Task<double> MeasureAsync(string script)
        {
            var since = time.GetTimestamp();
            await lab.RunAsync(script);
            return time.GetElapsedTime(since).TotalSeconds;
        }
    }

    private static async Task<Figure> MeasureImportAsync(ProvisioningLab lab, CancellationToken ct)
    {
        await ShopImages.LoadAsync([ShopImages.Postgres], [lab.Machines[0]], ct);
        lab.Write("db.yaml", Database);
        await lab.RunAsync(
            $"docker tag {ShopImages.Postgres} localhost/postgres:15; docker swarm init --advertise-addr 10.99.0.1; docker stack deploy --resolve-image never -c db.yaml bench"
        );
        await lab.WaitAsync("docker service ls | grep 1/1");
        await lab.RunAsync(
            """docker exec -u postgres $(docker ps -qf name=bench_db) psql -c 'alter system set logging_collector = on' -c "alter system set log_line_prefix = '%n '"; docker service update --force bench_db"""
        );

        List<double> ours = [],
            theirs = [];
        for (var round = 0; round < Rounds; round++)
        {
            theirs.Add(await MeasureAsync("docker service update --force bench_db"));
            ours.Add(await MeasureAsync("gantry import swarm bench --node m1 --yes"));
            await lab.RunAsync("gantry import swarm bench --node m1 --undo --yes; rm -r imported");
        }

        var (own, update) = (Samples.Median(ours), Samples.Median(theirs));
        return new Figure(
            $"outage of PostgreSQL during an import ({own:0.00} s), over a forced update ({update:0.00} s)",
            own / update,
            "×",
            Target.AtMost(1)
        );

        async Task<double> MeasureAsync(string script)
        {
            await lab.RunAsync(script);
            var times = (await lab.RunAsync(ReadOutage))
                .Split(' ')
                .Select(text => double.Parse(text, CultureInfo.InvariantCulture))
                .ToList();
            return times[1] - times[0];
        }
    }
}
