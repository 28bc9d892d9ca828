using System.Text.RegularExpressions;
using Gantry.ClusterTests.Testing;

namespace Gantry.ClusterTests.Volumes;

/// <summary>Commands that replace the data of a volume, or give a service another volume.</summary>
public sealed class VolumeSafetyTests(VolumeCluster lab) : IClassFixture<VolumeCluster>
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_restore_keeps_the_stale_copy_that_it_replaces_and_prune_leaves_it()
    {
        var stack = await lab.DeployOnAsync("m2");
        var (volume, backup) = ($"{stack}_data", lab.GetPath($"{stack}.tar"));
        await lab.RunAsync(0, "volume", "backup", volume, backup);
        await lab.ExecAsync($"{stack}_db", "echo newer >/d/order");
        await lab.RunAsync(0, "volume", "move", volume, "--to", "m3");

        // The second restore replaces only the first.
        await lab.RunAsync(0, "volume", "restore", volume, backup, "--node", "m2", "-y");
        await lab.RunAsync(0, "volume", "restore", volume, backup, "--node", "m2", "-y");
        await lab.RunAsync(0, "volume", "prune", "-y");

        var retained = await lab.GetMachine("m2")
            .Engine.RunDockerAsync(Ct, "volume", "ls", "-q", "--filter", $"name={volume}.stale");
        var name = Assert.Single(retained.Split('\n', StringSplitOptions.RemoveEmptyEntries));
        Assert.Equal("newer", await lab.RunOnEngineAsync("m2", name, "cat /d/order"));
        await lab.RunAsync(0, "stack", "rm", stack, "--volumes", "-y");
    }

    [Fact]
    public async Task A_forced_restore_stops_the_service_before_it_replaces_the_files()
    {
        var stack = await lab.DeployOnAsync("m2");
        var (volume, backup) = ($"{stack}_data", lab.GetPath($"{stack}.tar"));
        await lab.WaitForTaskAsync(stack);
        await lab.ExecAsync($"{stack}_db", "echo backup >/d/log");
        await lab.RunAsync(0, "volume", "backup", volume, backup);

        await lab.RunAsync(0, "volume", "restore", volume, backup, "--force", "-y");

        await lab.WaitForTaskAsync(stack);
        Assert.Equal("backup\nstart\n", await lab.ExecAsync($"{stack}_db", "cat /d/log"));
        await lab.RunAsync(0, "stack", "rm", stack, "--volumes", "-y");
    }

    [Fact]
    public async Task Nothing_runs_on_the_previous_copy_when_volume_use_returns()
    {
        var stack = RandomStack.CreateName("use");
        var (volume, backup) = ($"{stack}_data", lab.GetPath($"{stack}.tar"));
        var slow = VolumeCluster.Logger.Replace("echo stop", "sleep 3; echo stop", StringComparison.Ordinal);
        await lab.ApplyAsync(
            0,
            "deploy",
            stack,
            $"services: {{db: {{{slow}, volumes: ['data:/d']}}}}\nvolumes: {{data: }}"
        );
        var (home, container) = await lab.WaitForTaskAsync(stack);
        var other = home == "m2" ? "m3" : "m2";
        await lab.RunAsync(0, "volume", "backup", volume, backup);
        await lab.RunAsync(0, "volume", "restore", volume, backup, "--node", other, "-y");

        await lab.RunAsync(0, "volume", "use", volume, "--node", other, "-y");

        Assert.DoesNotContain(container, lab.Cluster.Running());
        Assert.Equal(other, (await lab.WaitForTaskAsync(stack)).Node);
        await lab.RunAsync(0, "stack", "rm", stack, "--volumes", "-y");
    }

    [Fact]
    public async Task A_deploy_does_not_leave_the_data_of_an_unnamed_volume_behind_unless_it_is_allowed()
    {
        var stack = RandomStack.CreateName("anon");
        await DeployAsync(0, "db", "/d");
        await lab.ExecAsync($"{stack}_db", "echo precious >/d/order");

        await DeployAsync(1, "renamed", "/d");
        var rejection = await DeployAsync(1, "db", "data:/d");

        await DeployAsync(0, "renamed", "data:/d", Regex.Match(rejection, "`(name: .*?)`").Groups[1].Value);
        Assert.Equal("precious\n", await lab.ExecAsync($"{stack}_renamed", "cat /d/order"));

        // The file has named this volume, so a warning is enough.
        Assert.Contains($"volume {stack}_db.", await DeployAsync(0, "renamed", "/d"), StringComparison.Ordinal);
        await lab.ExecAsync($"{stack}_renamed", "echo disposable >/d/order");
        await DeployAsync(0, "renamed", "data:/d", options: "--allow-empty-volumes");
        await lab.ExecAsync($"{stack}_renamed", "test ! -e /d/order");
        await lab.RunAsync(0, "stack", "rm", stack, "--volumes", "-y");

        async Task<string> DeployAsync(
            int exitCode,
            string service,
            string mount,
            string volume = "",
            params string[] options
        )
        {
            var path = lab.GetPath($"{stack}.yaml");
            await File.WriteAllTextAsync(
                path,
                $"services: {{{service}: {{{VolumeCluster.Logger}, volumes: ['{mount}']}}}}\nvolumes: {{data: {{{volume}}}}}",
                Ct
            );
            return (await lab.RunAsync(exitCode, ["deploy", "-f", path, stack, "-y", .. options])).Errors;
        }
    }

    [Fact]
    public async Task Redeploying_a_stack_reports_its_kept_data_and_prune_leaves_that_data()
    {
        var stack = RandomStack.CreateName("again");
        await ApplyAsync(0, "deploy", "/d");
        var (node, _) = await lab.WaitForTaskAsync(stack);
        await lab.RunAsync(0, "stack", "rm", stack, "-y");

        var retained = Regex
            .Match((await ApplyAsync(1, "deploy", "data:/d")).Errors, @"in volume (\S+)\. ")
            .Groups[1]
            .Value;
        await lab.RunAsync(0, "deploy", "-f", lab.GetPath($"{stack}.yaml"), stack, "--allow-empty-volumes");
        await lab.RunAsync(0, "volume", "backup", $"{stack}_data", lab.GetPath("next.tar"));
        await lab.RunAsync(0, "volume", "restore", $"{stack}_next", lab.GetPath("next.tar"), "--node", node, "-y");

        Assert.DoesNotContain(stack, (await lab.RunAsync(0, "volume", "prune", "-y")).Output, StringComparison.Ordinal);
        Assert.Equal("start\nstop", await lab.RunOnEngineAsync(node, retained, "cat /d/log"));
        Assert.Contains(
            "at /typo instead of /d",
            $"{await ApplyAsync(0, "plan", "data:/typo")}",
            StringComparison.Ordinal
        );
        await lab.RunAsync(0, "stack", "rm", stack, "--volumes", "-y");

        Task<CommandOutcome> ApplyAsync(int exitCode, string command, string mount) =>
            lab.ApplyAsync(
                exitCode,
                command,
                stack,
                $"services: {{db: {{{VolumeCluster.Logger}, volumes: ['{mount}']}}}}\nvolumes: {{data: }}"
            );
    }

    [Fact]
    public async Task A_move_right_after_a_restart_of_the_manager_waits_for_the_workers()
    {
        var stack = await lab.DeployOnAsync("m2");
        await lab.Cluster.Server.KillAsync(Ct);
        await lab.Cluster.Server.StartAgainAsync(Ct);

        await lab.RunAsync(0, "volume", "move", $"{stack}_data", "--to", "m3");

        Assert.Equal("m3", (await lab.WaitForTaskAsync(stack)).Node);
        await lab.RunAsync(0, "stack", "rm", stack, "--volumes", "-y");
    }
}
