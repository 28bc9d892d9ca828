using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Data;

/// <summary>Which data a task finds in its volume, on three machines and with the command line.</summary>
public sealed class VolumeHomeTests(VolumeCluster lab) : IClassFixture<VolumeCluster>
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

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
}
