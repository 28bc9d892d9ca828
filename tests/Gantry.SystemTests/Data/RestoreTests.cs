using Gantry.Cli.Output;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Data;

/// <summary>Restores a manager while the containers of its cluster keep running.</summary>
public sealed class RestoreTests(LocalEngine engine)
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_damaged_store_names_its_backup_whose_restore_survives_kills_and_restarts_no_container()
    {
        var stack = RandomStack.CreateName("restore");
        await using var server = await ServerProcess.StartAsync(engine, Ct);
        await server.DeployAndWaitAsync(stack, Composes.Sleeper(), Ct);
        var before = await server.Cluster.GetStartTimesAsync(stack, Ct);
        var backup = await server.RunScriptAsync("gantry backup run", Ct);
        await server.TerminateAsync(Ct);
        await File.WriteAllTextAsync(Path.Combine(server.DataDirectory, "state.db"), "damaged", Ct);

        Assert.Equal(ExitCode.StoreRefused, await server.RunUntilExitAsync("none"));
        Assert.Contains($"--restore {backup}", server.Log, StringComparison.Ordinal);
        foreach (var failpoint in (string[])["restore.after-set-aside", "restore.after-files"])
        {
            await server.RunUntilExitAsync(failpoint, "--restore", backup);
            Assert.Equal(ExitCode.StoreRefused, await server.RunUntilExitAsync("none"));
        }

        server.Arguments = ["--restore", backup];
        await server.StartAgainAsync(Ct);
        await server.WaitForStatusAsync(
            status => status is { Restore: null, Backups: [{ LastSuccessAt: not null }] },
            Ct
        );

        await server.RunScriptAsync($"gantry audit verify; gantry stack ps {stack}", Ct);
        Assert.Equal(before, await server.Cluster.GetStartTimesAsync(stack, Ct));
    }

    [Fact]
    public async Task A_restore_on_an_empty_host_keeps_newer_containers_until_it_is_confirmed_and_follows_a_moved_volume()
    {
        await using var cluster = await LabCluster.StartAsync(workers: 2, Ct, spares: 1);
        var (old, spare) = (cluster.Server, cluster.Lab.Machines[^1]);
        await old.RunScriptAsync(
            "gantry node update --availability pause m1; gantry node update --availability pause m3",
            Ct
        );
        await old.DeployAndWaitAsync("same", Composes.Sleeper(), Ct);
        await old.DeployAndWaitAsync(
            "shop",
            $"services: {{db: {{{VolumeCluster.Logger}, volumes: ['data:/d']}}}}\nvolumes: {{data: }}",
            Ct
        );
        await old.RunScriptAsync(
            """
            gantry node update --availability active m3
            gantry backup key > recovery.key
            gantry cluster backup cluster.backup
            gantry volume move shop_data --to m3
            gantry exec shop_db sh -c 'echo after the backup > /d/order'
            """,
            Ct
        );
        var before = cluster.Running();
        await old.KillAsync(Ct);

        var steps = Guide.ReadBlocks("recovery.md", "Restore the manager", "sh");
        await using var restored = await ServerProcess.StartAsync(
            LabCluster.CreateServerPlace(spare) with
            {
                WorkingDirectory = old.Folder,
                Arguments = steps[0].Trim().Split(' ')[2..],
            },
            Ct
        );
        var confirm = $"{steps[1].Trim()} --yes";
        (await restored.CreateAdmin().RunScriptAsync(confirm, Ct)).Expect(ExitCode.Error);
        foreach (var worker in cluster.Workers)
            await RestartAsync(worker, spare);
        var held = await restored.WaitForStatusAsync(status => status.Restore is null or { SilentNodes: [] }, Ct);

        var (same, newer) = (before.Single(c => c.Stack == "same"), before.Single(c => c.Stack == "shop"));
        Assert.Contains(held.Restore?.Differences ?? [], text => text.Contains(newer.Name, StringComparison.Ordinal));
        Assert.Equivalent(before, cluster.Running(), strict: true);

        await restored.RunScriptAsync(confirm, Ct);
        await restored.WaitUntilAsync(
            async ct =>
                (await restored.Api.GetTasksAsync("shop", all: false, ct)).Any(task =>
                    task is { InService: true, Node: "m3" }
                ),
            3 * Eventually.WaitTimeout,
            "the database runs where its volume was moved to",
            Ct
        );
        Assert.Equal("after the backup", await restored.RunScriptAsync("gantry exec shop_db cat /d/order", Ct));
        Assert.DoesNotContain(newer, cluster.Running());
        Assert.Contains(same, cluster.Running());

        // The old manager returns while the new one is away, and a unit file still has its address.
        var after = cluster.Running();
        await restored.KillAsync(Ct);
        await old.StartAgainAsync(Ct);
        await RestartAsync(cluster.Workers[1], cluster.ServerMachine);
        await old.WaitUntilAsync(
            _ => Task.FromResult(cluster.Workers[1].Log.Contains("is outdated", StringComparison.Ordinal)),
            Eventually.WaitTimeout,
            "the worker refuses the old manager",
            Ct
        );
        Assert.Equivalent(after, cluster.Running(), strict: true);
    }

    private static async Task RestartAsync(WorkerProcess worker, LabMachine manager)
    {
        await worker.TerminateAsync(Ct);
        worker.StartAgain("--join", $"https://{LabCluster.CreateServerPlace(manager).ApiListen}");
    }
}
