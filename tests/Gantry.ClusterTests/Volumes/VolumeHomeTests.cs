using Gantry.ClusterTests.Testing;

namespace Gantry.ClusterTests.Volumes;

/// <summary>Which data a task finds in its volume, on three machines and with the command line.</summary>
[Trait(Area.Name, Area.Data)]
public sealed class VolumeHomeTests(VolumeCluster lab) : IClassFixture<VolumeCluster>
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_copy_that_was_restored_elsewhere_is_stale_and_a_volume_that_is_gone_is_not_created_again()
    {
        var stack = await lab.DeployOnAsync("m2");
        var (volume, service, backup) = ($"{stack}_data", $"{stack}_db", lab.GetPath($"{stack}.tar"));
        await lab.ExecAsync(service, "echo older >/d/order");
        await lab.RunAsync(0, "volume", "backup", volume, backup);
        await lab.RunAsync(0, "volume", "restore", volume, backup, "--node", "m3", "-y");
        await lab.ExecAsync(service, "echo newer >/d/order");

        var (_, first) = await lab.WaitForTaskAsync(stack);
        await lab.GetMachine("m2").Engine.RunDockerAsync(Ct, "kill", first.Id);
        var (node, second) = await lab.WaitForTaskAsync(stack, otherThan: first);

        Assert.Equal(("m2", "newer\n"), (node, await lab.ExecAsync(service, "cat /d/order")));
        Assert.Equal(["m3"], (await lab.InspectAsync(volume)).StaleNodes);
        await lab.RunAsync(1, "volume", "rm", volume, "--node", "m2", "-y");
        await lab.RunAsync(0, "volume", "rm", volume, "--node", "m3", "-y");

        await DeleteDataAsync();
        await lab.RunAsync(0, "volume", "restore", volume, backup, "-y");
        await lab.WaitForTaskAsync(stack, otherThan: second);
        Assert.Equal("older\n", await lab.ExecAsync(service, "cat /d/order"));

        await DeleteDataAsync();
        await lab.RunAsync(0, "volume", "reset", volume, "-y");
        await lab.WaitForTaskAsync(stack);
        Assert.Equal("log\n", await lab.ExecAsync(service, "ls /d"));
        await lab.RunAsync(0, "stack", "rm", stack, "--volumes", "-y");

        // Delete the data while the worker is down, so that the next task is assigned before the manager learns of the
        // loss.
        async Task DeleteDataAsync()
        {
            var (worker, engine) = (lab.Cluster.Workers[0], lab.GetMachine("m2").Engine);
            await worker.KillAsync(Ct);
            await engine.RunDockerAsync(
                Ct,
                [
                    "rm",
                    "-f",
                    .. (await engine.RunDockerAsync(Ct, "ps", "-aq", "--filter", $"volume={volume}")).Split(
                        '\n',
                        StringSplitOptions.RemoveEmptyEntries
                    ),
                ]
            );
            await engine.RunDockerAsync(Ct, "volume", "rm", volume);
            worker.StartAgain();
            await lab.WaitAsync(
                async () =>
                    (await lab.Cluster.RunGantryAsync(Ct, "explain", service)).Output.Contains(
                        $"gantry volume reset {volume}",
                        StringComparison.Ordinal
                    ),
                "explain offers a reset"
            );
            Assert.DoesNotContain(
                volume,
                await engine.RunDockerAsync(Ct, "volume", "ls", "-q"),
                StringComparison.Ordinal
            );
        }
    }

    [Fact]
    public async Task A_task_is_placed_with_its_existing_volume_and_the_user_chooses_between_several_copies()
    {
        var stack = RandomStack.CreateName("old");
        var compose =
            $"services: {{db: {{{VolumeCluster.Logger}, volumes: ['data:/d']}}}}\nvolumes: {{data: {{name: {stack}}}}}";
        await lab.RunOnEngineAsync("m3", stack, "echo precious >/d/order");
        Assert.Contains(
            "uses the existing volume on m3",
            (await lab.ApplyAsync(0, "plan", stack, compose)).Output,
            StringComparison.Ordinal
        );

        await lab.RunOnEngineAsync(
            "m1",
            stack,
            "head -c 3145728 /dev/zero >/d/other; touch -d '2001-02-03 04:05:06' /d/other /d"
        );
        Assert.Contains(
            "m1: 3 MiB, last changed 2001-02-03 04:05:06 UTC; m3: ",
            (await lab.ApplyAsync(1, "deploy", stack, compose)).Errors,
            StringComparison.Ordinal
        );
        await lab.RunAsync(0, "volume", "use", stack, "--node", "m3", "-y");

        // Compose still runs the service.
        var engine = lab.GetMachine("m3").Engine;
        var earlier = await engine.RunDockerAsync(
            Ct,
            "run",
            "-d",
            "--network",
            "none",
            "-l",
            "com.docker.compose.project=old",
            "-v",
            $"{stack}:/d",
            "busybox:1.36",
            "sleep",
            "9999"
        );
        var deploying = lab.ApplyAsync(0, "deploy", stack, compose);
        await lab.WaitAsync(
            async () =>
                (await lab.Cluster.Server.Api.GetTasksAsync(null, all: false, Ct)).Any(t =>
                    t.Observed.Message.EndsWith($"it still uses {stack}.", StringComparison.Ordinal)
                ),
            "the task waits"
        );
        await engine.RunDockerAsync(Ct, "rm", "-f", earlier);
        await deploying;

        Assert.Equal("precious\n", await lab.ExecAsync($"{stack}_db", "cat /d/order"));
        await lab.RunAsync(1, "volume", "move", stack, "--to", "m1");
        Assert.Equal("other", await lab.RunOnEngineAsync("m1", stack, "ls /d"));
        await lab.RunAsync(0, "stack", "rm", stack, "--volumes", "-y");
    }

    [Fact]
    public async Task Each_slot_keeps_its_own_data_and_never_shares_it_with_its_next_task()
    {
        var stack = RandomStack.CreateName("slots");
        var image = $"{stack}:1";
        var engine = lab.Cluster.ServerMachine.Engine;
        var container = await engine.RunDockerAsync(Ct, "create", "busybox:1.36");
        await engine.RunDockerAsync(Ct, "commit", "-c", "VOLUME /d", container, image);
        await engine.RunDockerAsync(Ct, "rm", container);

        foreach (var version in (int[])[1, 2])
        {
            await lab.ApplyAsync(
                0,
                "deploy",
                stack,
                $$$"""
                x-a: &a {{{{VolumeCluster.Logger}}}, environment: {V: '{{{version}}}'}, deploy: {replicas: 2}}
                services:
                  own: {<<: *a, volumes: ['own:/d']}
                  node: {<<: *a, volumes: ['node:/d'], deploy: {replicas: 2, placement: {max_replicas_per_node: 1} } }
                  folder: {<<: *a, volumes: ['{{{lab.GetPath(stack)}}}-{{.Task.Slot}}:/d']}
                  image: {<<: *a, image: '{{{image}}}'}
                volumes: {own: {name: '{{{stack}}}-{{.Task.Slot}}'}, node: }
                """
            );
        }

        foreach (
            var task in from service in (string[])["own", "node", "folder", "image"]
            from slot in (int[])[1, 2]
            select $"{stack}_{service}.{slot}"
        )
            Assert.Equal((task, "start\nstop\nstart\n"), (task, await lab.ExecAsync(task, "cat /d/log")));
        await lab.RunAsync(0, "stack", "rm", stack, "--volumes", "-y");
        foreach (var machine in lab.Cluster.Lab.Machines)
            Assert.DoesNotContain(
                stack,
                await machine.Engine.RunDockerAsync(Ct, "volume", "ls", "-q"),
                StringComparison.Ordinal
            );
    }

    [Fact]
    public async Task A_drain_refuses_to_leave_a_volume_behind_and_moves_it_on_request()
    {
        var stack = await lab.DeployOnAsync("m3");
        var volume = $"{stack}_data";
        var (_, before) = await lab.WaitForTaskAsync(stack);

        var (dryRun, rejected) = (
            await lab.RunAsync(1, "node", "drain", "m3", "--dry-run"),
            await lab.RunAsync(1, "node", "drain", "m3")
        );

        Assert.Contains(volume, rejected.Errors, StringComparison.Ordinal);
        Assert.Equal(rejected.Errors.Split("It can be")[0], dryRun.Errors.Split("It can be")[0]);
        Assert.Equal(before, (await lab.WaitForTaskAsync(stack)).Container);

        await lab.RunAsync(0, "node", "drain", "m3", "--move-volumes");
        await lab.RunAsync(0, "node", "uncordon", "m3");

        Assert.NotEqual("m3", (await lab.WaitForTaskAsync(stack)).Node);
        Assert.Equal("start\nstop\nstart\n", await lab.ExecAsync($"{stack}_db", "cat /d/log"));

        // Back to the stale copy, which is kept under another name.
        var moved = await lab.RunAsync(0, "volume", "move", volume, "--to", "m3");
        await lab.WaitForTaskAsync(stack);
        Assert.Equal("start\nstop\nstart\nstop\nstart\n", await lab.ExecAsync($"{stack}_db", "cat /d/log"));
        Assert.Equal(
            "start\nstop",
            await lab.RunOnEngineAsync("m3", moved.Output.TrimEnd().Split(' ')[^1], "cat /d/log")
        );
        await lab.RunAsync(0, "stack", "rm", stack, "--volumes", "-y");
    }
}
