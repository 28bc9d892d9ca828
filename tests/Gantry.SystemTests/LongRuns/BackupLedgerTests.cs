using System.Runtime.CompilerServices;
using System.Text.Json;
using Gantry.Model.Api;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.LongRuns;

/// <summary>PostgreSQL, MariaDB and LMDB write through backups to MinIO, during which machines and the storage die.</summary>
[Collection(nameof(Alone))]
[Trait(Tier.Name, Tier.Stateful)]
public sealed class BackupLedgerTests
{
    private const int Backups = 30;

    private static readonly Dictionary<string, (string Image, string Folder)> Stores = new()
    {
        ["postgres"] = (ShopImages.Postgres, "/var/lib/postgresql/data"),
        ["mariadb"] = ("lab/mariadb:10", "/var/lib/mysql"),
        ["lmdb"] = ("lab/stores:12", "/lmdb"),
    };

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Every_listed_backup_passes_the_check_of_its_database_and_has_every_earlier_write()
    {
        Assert.SkipUnless(LongRun.IsEnabled, "Run it with ./dev test-long stateful.");
        await HostTool.RunAsync(Ct, $"{GetFolder()}/../../../samples/stores/make-images");
        var lab = await Lab.StartAsync(3, Ct);
        await using var cluster = new ManagerCluster(lab, 3, Ct);
        using var minio = new Minio();
        await minio.StartAsync(lab, Ct);
        await ShopImages.LoadAsync([.. Stores.Values.Select(store => store.Image)], lab.Machines, Ct);
        await cluster.StartAsync();
        var ledger = Directory.CreateDirectory($"{cluster.Nodes[0].Folder}/ledger").FullName;
        File.Copy($"{GetFolder()}/numbers.sh", $"{ledger}/numbers.sh");
        var variables = string.Join(' ', minio.Variables.Select(pair => $"{pair.Key}={pair.Value}"));
        await cluster.RunAsync(
            cluster.Nodes[0],
            $"gantry node promote m2 m3; {variables} gantry backup configure --s3 s3://backups"
        );
        await cluster.RunAsync(
            cluster.Nodes[0],
            $"LEDGER={ledger} gantry deploy db --yes -f {GetFolder()}/backups.yaml"
        );

        // The writes that were acknowledged before each round began.
        var rounds = new List<(DateTimeOffset At, Dictionary<string, int> Written)>();
        var backups = new List<BackupFileItem>();
        for (var round = 0; backups.Count < Backups; round++)
        {
            var leader = await cluster.WaitForManagersAsync(cluster.Nodes[0], 3);
            var before = ReadLedger();
            await cluster.WaitUntilAsync(
                () => ReadLedger().All(pair => pair.Value > before[pair.Key] + 20),
                "all databases write"
            );
            rounds.Add((TimeProvider.System.GetUtcNow(), ReadLedger()));
            var (client, other) = (cluster.Nodes.Where(node => node != leader).ToList(), round / 4 % 2);
            var running = Stores
                .Keys.Select(store => client[other].Admin.RunAsync(Ct, "backup", "run", $"db_{store}"))
                .ToList();

            // The fault comes later in each round, to meet another step of the backups.
            await Task.Delay(TimeSpan.FromSeconds(1 + 0.4 * round), TimeProvider.System, Ct);
            await (
                (round % 4) switch
                {
                    1 => RebootAsync(client[1 - other]),
                    2 => RebootAsync(leader),
                    3 => RestartStorageAsync(),
                    _ => Task.CompletedTask,
                }
            );
            var failures = (await Task.WhenAll(running))
                .Where(outcome => outcome.ExitCode != 0)
                .Select(outcome => outcome.Errors);
            TestContext.Current.TestOutputHelper?.WriteLine($"Round {round}: {string.Concat(failures)}");
            var list = await cluster.RunAsync(client[other], "gantry backup ls -o json");
            backups =
            [
                .. JsonSerializer
                    .Deserialize(list, ApiJsonContext.Default.ListResponseBackupFileItem)!
                    .Items.Where(item => item.Name != "cluster"),
            ];
        }

        await cluster.RunAsync(cluster.Nodes[0], "gantry stack stop db");
        foreach (var backup in backups.Select(item => item.Backup!))
        {
            var (store, volume) = (backup.Service["db_".Length..], $"check-{backup.Id}");
            var written = rounds.Last(round => round.At <= backup.CreatedAt).Written[store];
            await cluster.RunAsync(cluster.Nodes[0], $"gantry backup restore {backup.Id} --as {volume} --node m1");
            await lab.Machines[0]
                .Engine.RunDockerAsync(
                    Ct,
                    "run",
                    "--rm",
                    "--network=none",
                    $"-v={volume}:{Stores[store].Folder}",
                    $"-v={ledger}:/ledger:ro",
                    "--entrypoint=bash",
                    Stores[store].Image,
                    "/ledger/numbers.sh",
                    store,
                    "check",
                    $"{written}"
                );
            TestContext.Current.TestOutputHelper?.WriteLine($"{backup.Id}: {store} has all {written} writes");
        }

        Dictionary<string, int> ReadLedger() =>
            Stores.Keys.ToDictionary(
                store => store,
                store =>
                    File.Exists($"{ledger}/{store}")
                        ? File.ReadLines($"{ledger}/{store}")
                            .Select(line => int.TryParse(line, out var n) ? n : 0)
                            .DefaultIfEmpty()
                            .Max()
                        : 0
            );

        async Task RebootAsync(ManagerNode node)
        {
            await node.Machine.PowerOffAsync(Ct);
            await node.Machine.PowerOnAsync(Ct);
            node.Start();
        }

        Task RestartStorageAsync()
        {
            minio.Kill();
            return minio.StartAsync(lab, Ct);
        }
    }

    private static string GetFolder([CallerFilePath] string here = "") => Path.GetDirectoryName(here)!;
}
