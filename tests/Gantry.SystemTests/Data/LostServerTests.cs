using Gantry.Cli.Output;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Data;

/// <summary>A user who runs <c>cluster init</c> and <c>up</c>, names a bucket, and reads nothing.</summary>
[Collection(nameof(Alone))]
public sealed class LostServerTests
{
    // samples/shop, as public compose files are written.
    private const string CarelessShop = """
        services:
          db:
            image: lab/postgres:15
            environment: {POSTGRES_DB: shop, POSTGRES_PASSWORD: "${DB_PASSWORD}"}
            volumes: [./pgdata:/var/lib/postgresql/data]
            ports: ["5432:5432"]
            restart: always
          cache:
            image: lab/redis:7
            command: [redis-server, --protected-mode, "no", --appendonly, "yes"]
            volumes: [queue:/data]
            ports: ["6379:6379"]
          app:
            image: shop/app:1
            secrets: [db-password]
            depends_on: [db, cache]
            volumes: [./uploads:/uploads]
          proxy:
            image: lab/nginx:1
            volumes: [./nginx.conf:/etc/nginx/conf.d/default.conf]
            ports: ["8080:80"]
            depends_on: [app]
        volumes: {queue: }
        secrets: {db-password: {file: ./password.txt}}
        """;

    private const string Sql = "gantry exec -T -u postgres shop_db psql shop -Atc";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task No_database_is_open_and_one_command_brings_back_every_row_and_secret()
    {
        await using var lab = await Lab.StartAsync(3, Ct);
        using var bucket = await S3Server.StartAsync(Ct, machine: lab.Machines[2]);
        await using var laptop = await Laptop.StartAsync(lab, lab.Machines.Take(2), bucket, Ct);
        laptop.Home.Write("shop/compose.yaml", CarelessShop);
        laptop.Home.Write("shop/nginx.conf", "server { listen 80; return 200 shop; }");
        await laptop.RunAsync(
            """
            cd shop; mkdir uploads; echo hunter22 >password.txt; echo DB_PASSWORD=hunter22 >.env
            gantry cluster init root@$M1
            gantry backup configure --s3 s3://backups
            gantry up
            """,
            Ct
        );
        Assert.Equal("600", await laptop.RunAsync("stat -c %a $(find ~ -path '*/recovery-keys/*.key')", Ct));
        foreach (var port in (int[])[5432, 6379])
            Assert.NotEqual(0, (await laptop.TryRunAsync($"timeout 3 bash -c ': </dev/tcp/$M1/{port}'", Ct)).ExitCode);

        const string Read = $"""
            until {Sql} 'select count(*), sum(id) from items'; do sleep 1; done
            gantry exec -T shop_app cat /run/secrets/db-password /uploads/invoice
            gantry exec -T shop_db printenv POSTGRES_PASSWORD
            curl -fsS --retry 5 --retry-all-errors http://$SERVER:8080
            """;
        await laptop.RunAsync(
            $"""
            until gantry exec -T shop_db pg_isready -h 127.0.0.1; do sleep 1; done
            {Sql} 'create table items as select generate_series(1, 1000) as id'
            gantry exec -T -u root shop_app sh -c 'echo invoice >/uploads/invoice'
            gantry backup run shop --no-pin
            {Sql} 'drop table items'
            gantry backup restore shop_db --yes
            """,
            Ct
        );
        var before = await laptop.RunAsync($"SERVER=$M1; {Read}", Ct);
        Assert.Equal("1000|500500\nhunter22\ninvoice\nhunter22\nshop", before);

        const string Restore = "gantry cluster init root@$M2 --restore s3://backups";
        Assert.Contains(
            "still answers",
            (await laptop.TryRunAsync(Restore, Ct)).Expect(ExitCode.Conflict).Errors,
            StringComparison.Ordinal
        );
        await lab.Machines[0].PowerOffAsync(Ct);

        // The first run ends when the server has started, and the third finds nothing to do.
        await laptop.TryRunAsync($"{Restore} | sed '/^start/q'", Ct);
        await laptop.RunAsync(Restore, Ct);
        Assert.Equal(before, await laptop.RunAsync($"SERVER=$M2; {Read}", Ct));
        await laptop.RunAsync($"{Sql} 'delete from items'; {Restore}; cd shop; gantry up", Ct);
        Assert.Equal(lab.Machines[0].Address, await laptop.RunAsync("gantry context ls -q", Ct));
        Assert.Equal("0", await laptop.RunAsync($"{Sql} 'select count(*) from items'", Ct));
    }

    [Fact]
    public async Task New_machines_take_the_places_of_the_lost_ones_and_no_worker_reaches_the_bucket()
    {
        await using var lab = await Lab.StartAsync(5, Ct);
        using var bucket = await S3Server.StartAsync(Ct, machine: lab.Machines[4]);
        await using var laptop = await Laptop.StartAsync(lab, lab.Machines.Take(4), bucket, Ct);
        await Lab.DropAsync(lab.Machines[1], lab.Machines[4], Ct);
        await Lab.DropAsync(lab.Machines[3], lab.Machines[4], Ct);
        laptop.Home.Write(
            "notes/compose.yaml",
            $$"""
            services:
              web:
                image: {{LocalEngine.Busybox}}
                command: [sleep, 1d]
                init: true
                volumes: [data:/data]
                deploy: {placement: {constraints: [node.name == m2]} }
            volumes: {data: }
            """
        );
        await laptop.RunAsync(
            """
            cd notes
            gantry cluster init root@$M1 root@$M2
            gantry backup configure --s3 s3://backups/gantry
            gantry up
            gantry exec -T web sh -c 'head -c 40000000 /dev/urandom >/data/note'
            gantry backup run notes
            gantry backup key >../recovery.key
            """,
            Ct
        );
        const string Read = "gantry exec -T notes_web md5sum /data/note";
        var before = await laptop.RunAsync(Read, Ct);
        await Task.WhenAll(lab.Machines.Take(2).Select(machine => machine.PowerOffAsync(Ct)));
        await laptop.RunAsync("rm -r $(dirname $(find ~ -name recovery-keys))/*", Ct);

        const string Restore =
            "gantry cluster init --restore s3://backups/gantry --recovery-key-file recovery.key root@$M3";
        Assert.Contains(
            "Go on without m2",
            (await laptop.TryRunAsync(Restore, Ct)).Expect(ExitCode.Usage).Errors,
            StringComparison.Ordinal
        );
        await laptop.RunAsync($"{Restore} root@$M4", Ct);

        Assert.Equal(before, await laptop.RunAsync(Read, Ct));
        Assert.Single(lab.Machines[3].Engine.Running());
    }
}
