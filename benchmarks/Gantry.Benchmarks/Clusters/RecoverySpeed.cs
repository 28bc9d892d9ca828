using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.Benchmarks.Clusters;

/// <summary>What the default backup costs a database under load, and how soon a lost server is back.</summary>
internal static class RecoverySpeed
{
    private const string Stacks = "0 1 2 3 4 5 6 7 8 9";

    private const string Database = $$"""
        x-db: &db
          image: {{ShopImages.Postgres}}
          environment: {POSTGRES_PASSWORD: bench, PGPASSWORD: bench, PGUSER: postgres}
        services:
          db:
            <<: *db
            volumes: [data:/var/lib/postgresql/data]
            healthcheck: {test: [CMD, pg_isready, -h, 127.0.0.1], interval: 1s, start_period: 5m}
          client:
            <<: *db
            entrypoint: [sleep, 1d]
            init: true
            volumes: [{type: tmpfs, target: /var/lib/postgresql/data}]
        volumes: {data: }
        """;

    // Each request resolves the name and connects, so that it also fails if the database leaves service for a moment.
    private const string Requests = """
        pgbench -h db -nc 2 -R 200 -T 600 >/dev/null & load=$!
        until [ -e /tmp/stop ]; do
          timeout 5 psql -h db -qc "insert into pgbench_history (delta) values (1)" || echo lost
        done
        kill $load || echo lost
        """;

    private const string Site = $$"""
        services:
          web:
            image: {{LocalEngine.Busybox}}
            command: [httpd, -f, -h, /data]
            ports: ["800$N:80"]
            volumes: [data:/data]
        volumes: {data: }
        """;

    public static Benchmark Load { get; } =
        new("default-backup", "the requests that the default backup of PostgreSQL loses", MeasureLoadAsync);

    public static Benchmark Recovery { get; } =
        new("recovery", "cluster init --restore, over restic restore and compose up", MeasureRecoveryAsync);

    private static async Task<IReadOnlyList<Figure>> MeasureLoadAsync(BenchmarkRun run, CancellationToken ct)
    {
        await using var cluster = await LabCluster.StartAsync(workers: 0, ct);
        await ShopImages.LoadAsync([ShopImages.Postgres], cluster.Lab.Machines, ct);
        await cluster.Server.DeployAndWaitAsync("bench", Database, ct);
        await RunAsync("exec", "bench_db", "pgbench", "-iqs", "35");

        var requests = RunAsync("exec", "bench_client", "bash", "-c", Requests);
        for (var round = 0; round < 3; round++)
            await RunAsync("backup", "run", "bench", "--no-pin");
        await RunAsync("exec", "bench_client", "touch", "/tmp/stop");

        var lost = (await requests).Split('\n').Count(line => line == "lost");
        return
        [
            new(
                "requests lost during three backups of PostgreSQL with 0.5 GB, under 200 transactions a second",
                lost,
                "",
                Target.AtMost(0)
            ),
        ];

        async Task<string> RunAsync(params string[] args) =>
            (await cluster.RunGantryAsync(ct, args)).ExpectSuccess().Output;
    }

    private static async Task<IReadOnlyList<Figure>> MeasureRecoveryAsync(BenchmarkRun run, CancellationToken ct)
    {
        await using var lab = await Lab.StartAsync(4, ct);
        using var bucket = await S3Server.StartAsync(ct, machine: lab.Machines[3]);
        await using var laptop = await Laptop.StartAsync(lab, lab.Machines.Take(2), bucket, ct);
        laptop.Home.Write("compose.yaml", Site);
        const string Restic = "RESTIC_PASSWORD=bench restic -q --no-cache -r s3:$AWS_ENDPOINT_URL/backups/peer";
        await laptop.RunAsync(
            $"gantry cluster init root@$M1; gantry backup configure --s3 s3://backups/gantry; {Restic} init",
            ct
        );
        foreach (var n in Stacks.Split(' '))
            await laptop.RunAsync(
                $"""
                mkdir -p data/site{n}_data/_data; cd data/site{n}_data/_data
                head -c 100000000 /dev/urandom | split -b 1000000; echo {n} >index.html; cd ~
                N={n} gantry deploy site{n} -f compose.yaml --yes
                tar -cC data/site{n}_data/_data . | gantry exec -i site{n}_web tar -xC /data
                gantry backup run site{n}
                """,
                ct
            );
        await laptop.RunAsync($"cd data; {Restic} backup .; cd ..; rm -r data", ct);
        await lab.Machines[0].PowerOffAsync(ct);

        var own = await TimeAsync("$M2", "gantry cluster init root@$M2 --restore s3://backups/gantry");
        var peer = await TimeAsync(
            "$M3",
            $"""
            export DOCKER_HOST=unix://{lab.Machines[2].Engine.SocketPath}
            {Restic} restore latest --target $(docker info -f '{"{{.DockerRootDir}}"}')/volumes
            for N in {Stacks}; do N=$N docker-compose-5.5.1 -p site$N up --wait; done
            """
        );
        return
        [
            new(
                $"until ten stacks with 1 GB answer ({own:0.0} s), over restic restore and compose up ({peer:0.0} s)",
                own / peer,
                "×",
                Target.AtMost(1.2)
            ),
        ];

        async Task<double> TimeAsync(string server, string script)
        {
            await HostTool.RunAsync(ct, "sync");
            var start = run.Time.GetTimestamp();
            Console.WriteLine(
                await laptop.RunAsync(
                    $"{script}\nfor N in {Stacks}; do [ $(curl -fsS --retry 9 --retry-all-errors http://{server}:800$N) = $N ]; done",
                    ct
                )
            );
            return run.Time.GetElapsedTime(start).TotalSeconds;
        }
    }
}
