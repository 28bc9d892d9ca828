using Gantry.Client.Routes;
using Gantry.Model.Volumes;
using Gantry.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Data;

/// <summary>
/// Whatever ends a move early, the service runs on one complete copy, the result says which, and no data is deleted.
/// </summary>
[Trait(Tier.Name, Tier.Smoke)]
public sealed class VolumeMoveFaultTests(VolumeCluster lab) : IClassFixture<VolumeCluster>
{
    private const string Checksum = "cat /d/table* | md5sum";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_process_that_is_killed_at_any_step_loses_nothing_and_the_move_finishes()
    {
        string[] steps =
        [
            "manager-copy",
            "manager-stopping",
            "manager-verified",
            "source-copy",
            "source-final",
            "target-copy",
            "target-verified",
            "target-installed",
            "manager-switched",
        ];
        foreach (var step in steps)
        {
            var (stack, checksum) = await DeployAsync();
            var restart = await ArmAsync(step);

            var moving = lab.Cluster.RunGantryAsync(Ct, "volume", "move", $"{stack}_data", "--to", "m3");
            await restart();
            var outcome = await moving;

            Assert.True(outcome.ExitCode == 0, $"{step}: {outcome}");
            Assert.Contains(
                "from m2 to m3. The data on m2 is kept",
                outcome.Output + outcome.Errors,
                StringComparison.Ordinal
            );
            await AssertCompleteAsync(stack, "m3", checksum);
            await lab.RunAsync(0, "stack", "rm", stack, "--volumes", "-y");
        }
    }

    [Fact]
    public async Task A_move_fails_on_a_full_disk_and_continues_after_its_client_disconnects()
    {
        var (stack, checksum) = await DeployAsync();
        var volume = $"{stack}_data";
        var root = await lab.GetMachine("m3").Engine.RunDockerAsync(Ct, "info", "-f", "{{.DockerRootDir}}");
        var staging = Directory
            .CreateDirectory(Path.Combine(root, "volumes", $"gantry-incoming.{volume}", "_data"))
            .FullName;

        // Room for the bytes, so that the copy begins, but not for all files.
        await HostTool.RunAsync(Ct, "mount", "-t", "tmpfs", "-o", "size=64m,nr_inodes=3", "gantry-test", staging);
        try
        {
            var failed = await lab.RunAsync(1, "volume", "move", volume, "--to", "m3");
            Assert.Contains("No space left on device", failed.Errors, StringComparison.Ordinal);
            Assert.Contains("The complete data is still on m2", failed.Errors, StringComparison.Ordinal);
        }
        finally
        {
            await HostTool.TryRunAsync(CancellationToken.None, "umount", "-l", staging);
        }

        Assert.Equal("start\n", await lab.ExecAsync($"{stack}_db", "cat /d/log"));
        await lab.RunAsync(0, "volume", "move", volume, "--to", "m3", "--detach");
        await lab.WaitAsync(
            async () => (await lab.InspectAsync(volume)).Move?.Phase == VolumeMovePhase.Succeeded,
            "the move has succeeded"
        );
        await AssertCompleteAsync(stack, "m3", checksum);
        await lab.RunAsync(0, "stack", "rm", stack, "--volumes", "-y");
    }

    /// <returns>A stack with its volume on m2, and the checksum of the data: enough for a second pass.</returns>
    private async Task<(string Stack, string Checksum)> DeployAsync()
    {
        var stack = await lab.DeployOnAsync("m2");
        return (
            stack,
            await lab.ExecAsync(
                $"{stack}_db",
                $"for n in 1 2 3; do head -c 12000000 /dev/urandom >/d/table$n; done; {Checksum}"
            )
        );
    }

    /// <summary>Restarts a process so that it kills itself at a step.</summary>
    /// <returns>A function that waits for the process to die and restarts it.</returns>
    private async Task<Func<Task>> ArmAsync(string step)
    {
        var (server, worker) = (
            lab.Cluster.Server,
            lab.Cluster.Workers[step.StartsWith("source", StringComparison.Ordinal) ? 0 : 1]
        );
        var isManager = step.StartsWith("manager", StringComparison.Ordinal);
        await (isManager ? server.KillAsync(Ct) : worker.KillAsync(Ct));
        (isManager ? server.StartWithFailpoint : (Action<string>)worker.StartWithFailpoint)($"move.{step}");
        await WaitUntilConnectedAsync();
        return async () =>
        {
            await lab.WaitAsync(
                () => Task.FromResult(isManager ? server.HasExited : worker.HasExited),
                $"the process has reached {step}"
            );
            if (isManager)
                await server.StartAgainAsync(Ct);
            else
                worker.StartAgain();
            await WaitUntilConnectedAsync();
        };
    }

    // A node is still listed as ready for a moment after its worker was killed.
    private Task WaitUntilConnectedAsync() =>
        lab.WaitAsync(
            async () =>
                await lab.Cluster.GetNodesAsync(Ct) is not null
                && (await lab.Cluster.Server.Api.GetNodesAsync(Ct)).Items.All(n =>
                    n is { State: Model.Nodes.NodeState.Ready, Problem: null }
                )
                && (await lab.Cluster.Server.Api.GetTextAsync(VolumeApi.GetDiskUsage, Ct)).Contains(
                    "\"missing\":[]",
                    StringComparison.Ordinal
                ),
            "all workers are connected"
        );

    private async Task AssertCompleteAsync(string stack, string node, string checksum)
    {
        Assert.Equal(node, (await lab.WaitForTaskAsync(stack)).Node);
        Assert.Equal([node], (await lab.InspectAsync($"{stack}_data")).Nodes);
        Assert.Equal(checksum, await lab.ExecAsync($"{stack}_db", Checksum));
        Assert.Matches(@"\A(start\nstop\n)*start\n\z", await lab.ExecAsync($"{stack}_db", "cat /d/log"));
        Assert.Equal(checksum.TrimEnd(), await lab.RunOnEngineAsync("m2", $"{stack}_data", Checksum));
        await lab.WaitAsync(
            async () =>
                !(await lab.GetMachine("m3").Engine.RunDockerAsync(Ct, "volume", "ls", "-q")).Contains(
                    "gantry-incoming",
                    StringComparison.Ordinal
                ),
            "no partial copy is left"
        );
    }
}
