using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing;

namespace Gantry.SystemTests.LongRuns;

/// <summary>A service stores a file, and then its row in PostgreSQL on another node, through backups of their stack to MinIO.</summary>
[Collection(nameof(Alone))]
[Trait(Tier.Name, Tier.Stateful)]
public sealed class StackMomentTests
{
    private const int Backups = 10;

    private const string Compose = """
        services:
          db:
            image: lab/postgres:15
            environment: {POSTGRES_PASSWORD: rows}
            healthcheck: {test: [CMD, pg_isready, -h, 127.0.0.1], interval: 2s, retries: 60}
            volumes: [rows:/var/lib/postgresql/data]
            deploy: {placement: {constraints: [node.name == m2]}}
            ports: ["0.0.0.0:5432:5432"]
          web:
            image: lab/postgres:15
            environment: {PGHOST: DB_ADDRESS, PGUSER: postgres, PGPASSWORD: rows}
            depends_on: {db: {condition: service_healthy}}
            stop_signal: SIGKILL
            command:
              - bash
              - -c
              - |
                until psql -c 'create table uploads (n int primary key)'; do sleep 1; done
                for ((n = 1; ; n++)); do echo "\\! echo $$n > /files/$$n"; echo "insert into uploads select $$n from pg_sleep(0.05);"; done | psql -q
            healthcheck: {test: [CMD, test, -f, /files/2], interval: 2s, retries: 60}
            volumes: [files:/files]
            tmpfs: [/var/lib/postgresql/data]
            deploy: {placement: {constraints: [node.name == m1]}}
        volumes: {rows: {}, files: {}}
        """;

    // At any one moment, at most one file is still without its row.
    private const string Check = """
        postgres-entrypoint postgres >&2 &
        until pg_isready -q; do kill -0 $!; sleep 0.2; done
        /usr/lib/postgresql/15/bin/pg_amcheck -U postgres --install-missing --heapallindexed postgres
        rows=$(psql -U postgres -Atc 'select count(*) from uploads')
        for n in $(seq $rows); do test -s /files/$n; done
        test ! -e /files/$((rows + 2))
        echo $rows
        """;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Each_backup_of_the_stack_has_a_file_for_every_row_and_passes_the_check_of_its_database()
    {
        Assert.SkipUnless(LongRun.IsEnabled, "Run it with ./dev test-long stateful.");
        await using var cluster = await LabCluster.StartAsync(workers: 1, Ct);
        using var minio = new Minio();
        await minio.StartAsync(cluster.Lab, Ct);
        await ShopImages.LoadAsync([ShopImages.Postgres], cluster.Lab.Machines, Ct);
        var (server, counts) = (cluster.Server, new HashSet<string>());
        var variables = string.Join(' ', minio.Variables.Select(pair => $"{pair.Key}={pair.Value}"));
        await File.WriteAllTextAsync(
            $"{server.Folder}/compose.yaml",
            Compose.Replace("DB_ADDRESS", cluster.Lab.Machines[1].Address, StringComparison.Ordinal),
            Ct
        );
        await server.RunScriptAsync(
            $"{variables} gantry backup configure --s3 s3://backups; gantry deploy shop --yes",
            Ct
        );

        for (var round = 0; round < Backups; round++)
        {
            var output = await server.RunScriptAsync(
                $"gantry backup run shop 2>&1; gantry backup restore shop --as check{round} --node m1",
                Ct
            );

            TestContext.Current.TestOutputHelper?.WriteLine(output);
            counts.Add(
                await cluster
                    .Lab.Machines[0]
                    .Engine.RunDockerAsync(
                        Ct,
                        "run",
                        "--rm",
                        "--network=none",
                        $"-v=check{round}_rows:/var/lib/postgresql/data",
                        $"-v=check{round}_files:/files",
                        ShopImages.Postgres,
                        "bash",
                        "-ec",
                        Check
                    )
            );
        }

        Assert.Equal(Backups, counts.Count);
    }
}
