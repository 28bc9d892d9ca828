using System.Runtime.CompilerServices;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing;

namespace Gantry.SystemTests.LongRuns;

/// <summary>All machines of a cluster with <c>samples/shop</c> are lost. The bucket and the recovery key are left.</summary>
[Collection(nameof(Alone))]
[Trait(Tier.Name, Tier.Stateful)]
public sealed class DisasterRecoveryTests
{
    private const string Sql = "gantry exec -u postgres shop_db psql shop -Atc";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_guide_brings_back_orders_secrets_project_files_and_images()
    {
        Assert.SkipUnless(LongRun.IsEnabled, "Run it with ./dev test-long stateful.");
        await using var cluster = await LabCluster.StartAsync(workers: 1, Ct, spares: 1);
        using var minio = new Minio();
        await minio.StartAsync(cluster.Lab, Ct);
        var client = CreateClient(cluster.Server);
        await RunAsync(
            """
            mkdir uploads; echo logo > uploads/logo
            echo 'services: {proxy: {volumes: ["./uploads:/uploads:ro"]}, worker: {volumes: ["./uploads:/uploads"]}}' > mounts.yaml
            gantry secret set db-password --generate 32 >&2
            gantry backup configure --volumes @daily >&2
            """
        );
        await RunAsync(
            $"cp {GetFolder()}/../../../samples/shop/compose.yaml {GetFolder()}/../../../samples/shop/nginx.conf .; gantry deploy shop -f compose.yaml -f mounts.yaml --yes"
        );
        await RunAsync(Guide.ReadScript("backups.md", "Set up backups"));
        await RunAsync(
            $"{Sql} 'insert into orders default values'; gantry exec -u root shop_worker sh -c 'echo invoice > /uploads/invoice'"
        );
        await RunAsync(
            "for name in $(gantry cluster status -o json | python3 -c 'import json, sys; print(*(b[\"name\"] for b in json.load(sys.stdin)[\"backups\"][1:]))'); do gantry backup run $name; done"
        );
        const string Read =
            $"{Sql} 'select count(*) from orders'; gantry exec shop_app.1 cat /run/secrets/db-password; gantry exec shop_proxy.1 cat /uploads/logo; gantry exec shop_worker cat /uploads/invoice";
        var before = await RunAsync(Read);
        File.Copy($"{cluster.ClientFolder}/recovery.key", $"{cluster.Server.Folder}/recovery.key");
        foreach (var machine in cluster.Lab.Machines.SkipLast(1))
            await machine.PowerOffAsync(Ct);

        var steps = Guide.ReadBlocks("recovery.md", "Recover without SSH", "sh");
        var command = steps[0].Trim();
        await using var restored = await ServerProcess.StartAsync(
            LabCluster.CreateServerPlace(cluster.Lab.Machines[^1]) with
            {
                WorkingDirectory = cluster.Server.Folder,
                Arguments = command.Split(' ')[2..],
                Variables = minio.Variables,
            },
            Ct
        );
        client = CreateClient(restored);
        await restored.WaitForStatusAsync(
            status =>
                status.Restore?.Differences.Any(text => text.Contains("downloaded", StringComparison.Ordinal))
                    is not true,
            Ct
        );
        await RunAsync(string.Join('\n', steps.Skip(1)).Replace("OLD_NODE", "m2", StringComparison.Ordinal));

        Assert.Equal(before, await RunAsync(Read));

        GantryCommand CreateClient(ServerProcess server)
        {
            var admin = new GantryCommand(cluster.ClientFolder)
            {
                Network = cluster.Lab.Switch.Neighbour,
                ["GANTRY_HOST"] = $"unix://{server.SocketPath}",
            };
            foreach (var (name, value) in minio.Variables)
                admin[name] = value;
            return admin;
        }

        async Task<string> RunAsync(string script)
        {
            var outcome = await client.RunScriptAsync(script, Ct);
            TestContext.Current.TestOutputHelper?.WriteLine($"$ {script}\n{outcome.Output}{outcome.Errors}");
            return outcome.ExpectSuccess().Output.Trim();
        }
    }

    private static string GetFolder([CallerFilePath] string here = "") => Path.GetDirectoryName(here)!;
}
