using Gantry.Cli.Output;
using Gantry.Model.Deployments;
using Gantry.Model.Ids;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Clients;

/// <summary>Tests interactive use of a command in a container through <c>gantry</c> on a terminal.</summary>
public sealed class TerminalTests(RunningShell running) : IClassFixture<RunningShell>
{
    private const string CtrlC = "\u0003";
    private const string CtrlD = "\u0004";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private ServerProcess Server => running.Server;

    private Client Client => new(Server, Server.Folder);

    [Fact]
    public async Task A_command_sees_the_terminal_size_and_is_notified_of_resizes()
    {
        using var shell = await ExecAsync(
            "trap 'stty size' WINCH; until [ \"$(stty size)\" = '40 120' ]; do sleep 0.1; done; echo up; while :; do sleep 0.1; done"
        );
        await shell.UntilPrintedAsync("up", Ct);

        await shell.ResizeAsync(rows: 50, columns: 100, Ct);

        await shell.UntilPrintedAsync("50 100", Ct);
    }

    [Fact]
    public async Task Ctrl_C_reaches_the_command_and_not_gantry()
    {
        using var shell = await ExecAsync("trap 'echo caught; exit 3' INT; echo up; while :; do sleep 0.1; done");
        await shell.UntilPrintedAsync("up", Ct);

        await shell.TypeAsync(CtrlC, Ct);

        Assert.Equal(3, await shell.ExitAsync(Ct));
        Assert.Contains("caught", shell.Printed, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_shell_ended_by_Ctrl_C_returns_the_conventional_exit_code()
    {
        using var shell = await ExecAsync("echo up; sleep 1000; echo after");
        await shell.UntilPrintedAsync("up", Ct);

        await shell.TypeAsync(CtrlC, Ct);

        Assert.Equal(130, await shell.ExitAsync(Ct));
        Assert.DoesNotContain("after", shell.Printed, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("exit 7", 7)]
    [InlineData("kill -9 $$", 137)]
    [InlineData("kill -TERM $$", 143)]
    [InlineData("true", 0)]
    public async Task Gantry_exits_with_the_exit_code_of_the_command(string command, int exitCode)
    {
        using var shell = await ExecAsync(command);

        Assert.Equal(exitCode, await shell.ExitAsync(Ct));
    }

    [Fact]
    public async Task A_command_that_is_killed_from_outside_exits_with_137()
    {
        using var shell = await ExecAsync("echo pid $$; while :; do sleep 0.1; done");
        await shell.UntilPrintedAsync("\n", Ct);
        await Client.OnPipesAsync($"gantry exec {running.Service} kill -9 {shell.Printed.Split(' ')[1].Trim()}", Ct);

        Assert.Equal(137, await shell.ExitAsync(Ct));
    }

    [Fact]
    public async Task Typed_input_reaches_the_command_and_the_terminal_is_restored_afterwards()
    {
        using var shell = await Client.AtTerminalAsync(Ct, "exec", "-it", running.Service, "sh");
        await shell.TypeAsync("echo $((6 * 7)) answers\n", Ct);
        await shell.UntilPrintedAsync("42 answers", Ct);
        var during = await shell.SettingsAsync(Ct);

        await shell.TypeAsync(CtrlD, Ct);

        Assert.Equal(0, await shell.ExitAsync(Ct));
        Assert.Contains("-icanon", during, StringComparison.Ordinal);
        Assert.Contains(" icanon", await shell.SettingsAsync(Ct), StringComparison.Ordinal);
        Assert.Contains(" echo ", await shell.SettingsAsync(Ct), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_shell_in_a_new_container_gets_a_terminal_and_the_container_ends_on_exit_or_disconnect()
    {
        using var shell = await Client.AtTerminalAsync(Ct, "run", "-it", running.Service, "sh");
        await shell.TypeAsync("stty size\n", Ct);
        await shell.UntilPrintedAsync("40 120", Ct);
        await shell.ResizeAsync(rows: 50, columns: 100, Ct);
        await shell.TypeAsync("echo $((6 * 7)) up; sleep 1000\n", Ct);
        await shell.UntilPrintedAsync("42 up", Ct);
        await shell.TypeAsync(CtrlC, Ct);
        await shell.TypeAsync("stty size; exit 7\n", Ct);

        Assert.Equal(7, await shell.ExitAsync(Ct));
        Assert.Contains("50 100", shell.Printed, StringComparison.Ordinal);
        await UntilOnlyTheServiceRunsAsync();

        using (var lost = await Client.AtTerminalAsync(Ct, "run", "-it", running.Service, "sh"))
        {
            await lost.TypeAsync("echo $((6 * 7)) answers\n", Ct);
            await lost.UntilPrintedAsync("42 answers", Ct);
        }

        await UntilOnlyTheServiceRunsAsync();
    }

    [Fact]
    public async Task Ctrl_C_leaves_the_deployment_running_and_prints_how_to_follow_it()
    {
        var stack = RandomStack.CreateName("unhurried");
        await File.WriteAllTextAsync(Path.Combine(Server.Folder, "unhurried.yaml"), NeverHealthy, Ct);
        using var deploy = await Client.AtTerminalAsync(Ct, "deploy", "-f", "unhurried.yaml", stack);
        await deploy.UntilPrintedAsync("0/1", Ct);

        await deploy.TypeAsync(CtrlC, Ct);

        Assert.Equal(ExitCode.Interrupted, await deploy.ExitAsync(Ct));
        Assert.Contains(
            "The deployment continues. Follow it with: gantry deployment watch ",
            Screen.Render(deploy.Printed),
            StringComparison.Ordinal
        );
        var left = await Server.Api.GetStacksAsync(Ct);
        var id = Assert.Single(left.Items, s => s.Name == stack).DeploymentId;
        Assert.Equal(DeploymentState.Running, (await Server.Api.DeploymentAsync(DeploymentId.Parse(id!), Ct)).State);
        await Server.Api.TryRemoveAsync(stack, Ct);
    }

    [Fact]
    public async Task A_deploy_that_removes_a_service_asks_for_confirmation_on_a_terminal()
    {
        var stack = RandomStack.CreateName("asked");
        await Server.DeployAndWaitAsync(
            stack,
            Composes.Sleeper() + "\n  old: {image: 'busybox:1.36', command: [sleep, '3600'], stop_signal: SIGKILL}",
            Ct
        );
        var file = Path.Combine(Server.Folder, "asked.yaml");
        await File.WriteAllTextAsync(file, Composes.Sleeper(tag: "2"), Ct);
        using var rejected = await Client.AtTerminalAsync(Ct, "deploy", "-f", file, stack);
        await rejected.UntilPrintedAsync("[y/N]", Ct);

        await rejected.TypeAsync("n\n", Ct);

        Assert.Equal(ExitCode.Error, await rejected.ExitAsync(Ct));
        Assert.Contains("-/+", Screen.Render(rejected.Printed), StringComparison.Ordinal);

        using var agreed = await Client.AtTerminalAsync(Ct, "deploy", "-f", file, stack);
        await agreed.UntilPrintedAsync("[y/N]", Ct);
        await agreed.TypeAsync("y\n", Ct);
        Assert.Equal(ExitCode.Ok, await agreed.ExitAsync(Ct));
    }

    private const string NeverHealthy = """
        services:
          main:
            image: busybox:1.36
            command: [sleep, "3600"]
            stop_signal: SIGKILL
            healthcheck:
              test: [CMD, "false"]
              interval: 1h
        """;

    private Task<TimeSpan> UntilOnlyTheServiceRunsAsync() =>
        Server.WaitUntilAsync(
            async token =>
                (await Server.Cluster.GetContainersAsync(token)).Count(c =>
                    c.IsRunning && c.Slot.StartsWith(running.Service, StringComparison.Ordinal)
                ) == 1,
            Eventually.WaitTimeout,
            "the container of the shell is gone",
            Ct
        );

    private Task<TerminalProcess> ExecAsync(string script) =>
        Client.AtTerminalAsync(Ct, "exec", "-it", running.Service, "sh", "-c", script);
}
