using System.Net.Sockets;
using Gantry.Cli.Output;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing;
using Gantry.Testing.Docker;
using Gantry.Testing.EngineKeys;

namespace Gantry.SystemTests.Tasks;

/// <summary>Tests release hooks and the shutdown of replaced tasks on a real engine.</summary>
public sealed class ReleaseHookTests(SharedServer shared) : IClassFixture<SharedServer>, IAsyncLifetime
{
    private static readonly string[] Drains = ["0s", "2s", "10m"];

    private readonly StackProject _project = new(shared.Process, "hook");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync() => _project.DisposeAsync();

    [Fact]
    public async Task Post_start_decides_whether_a_task_works_and_pre_stop_runs_before_each_stop_signal()
    {
        // An engine that lacks a capability itself can run nothing privileged.
        var isPrivileged = EngineKeyStack.IsMet(EngineNeed.EveryCapability);
        var hook = $"by 0:7 in /etc with {(isPrivileged ? 1 : 0)}";
        string Version(string version) =>
            $$$"""
                services:
                  web:
                    image: busybox:1.36
                    command: [sh, -c, "trap 'echo signal $$VERSION >> /log/all; exit' TERM; while :; do sleep 0.1; done"]
                    environment: {VERSION: {{{version}}}}
                    volumes: [log:/log]
                    post_start: [{command: [sh, -c, "echo post_start $$VERSION >> /log/all; echo no database; test $$VERSION != bad"]}]
                    pre_stop:
                      - command: [sh, -c, "echo pre_stop $$VERSION by $$(id -u):$$(id -g) in $$(pwd) $$WITH $$(grep -c 'CapEff.*ffffffff' /proc/self/status) >> /log/all"]
                        user: "0:7"
                        working_dir: /etc
                        environment: {WITH: with}
                        privileged: {{{(isPrivileged ? "true" : "false")}}}
                    deploy: {replicas: 2, update_config: {order: start-first}}
                volumes: {log: {}}
                """;
        (await _project.DeployAsync(Version("v1"))).ExpectSuccess();

        var failed = (await _project.DeployAsync(Version("bad"))).Expect(ExitCode.DeploymentFailed);

        Assert.Contains(
            "failed: Exit code 1: no database. The update was rolled back.",
            failed.Errors,
            StringComparison.Ordinal
        );
        List<string> story = ["post_start v1", "post_start v1", "post_start bad", $"pre_stop bad {hook}", "signal bad"];
        await shared.Process.WaitUntilAsync(
            async _ => story.SequenceEqual(await LogAsync()),
            Eventually.WaitTimeout,
            "the failed container is stopped",
            Ct
        );

        (await _project.RunAsync("service", "scale", $"{_project.Name}_web=1")).ExpectSuccess();
        story.AddRange([$"pre_stop v1 {hook}", "signal v1"]);
        Assert.Equal(story, await LogAsync());

        (await _project.RunAsync("stack", "rm", _project.Name, "--yes")).ExpectSuccess();
        story.AddRange([$"pre_stop v1 {hook}", "signal v1"]);
        Assert.Equal(story, await LogAsync());
    }

    [Fact]
    public async Task A_task_with_an_open_connection_is_stopped_when_its_drain_time_is_over_or_the_connection_ends()
    {
        var ports = Ports.FindFree(3);
        var services = Drains.Zip(ports, (drain, port) => $$$"""
                  s{{{drain}}}:
                    image: busybox:1.36
                    command: nc -ll -p 8080 -e cat
                    stop_signal: SIGKILL
                    environment: {VERSION: {{{drain}}}}
                    ports: ["127.0.0.1:{{{port}}}:8080"]
                    x-gantry: {release: {drain: {{{drain}}}}}
                """);
        (await _project.DeployAsync($"services:\n{string.Join('\n', services)}")).ExpectSuccess();
        var clients = new List<TcpClient>();
        try
        {
            foreach (var port in ports)
            {
                clients.Add(new TcpClient());
                await clients[^1].ConnectAsync("127.0.0.1", port, Ct);
                Assert.True(await IsServedAsync(clients[^1]));
            }

            (
                await _project.RunAsync([
                    "service",
                    "scale",
                    "--detach",
                    .. Drains.Select(drain => $"{_project.Name}_s{drain}=0"),
                ])
            ).ExpectSuccess();

            await shared.Process.WaitUntilAsync(
                async token => (await _project.GetRunningAsync(token)).SequenceEqual(["1 10m"]),
                Eventually.WaitTimeout,
                "two of the tasks have been stopped",
                Ct
            );
            Assert.True(await IsServedAsync(clients[2]));

            clients[2].Close();
            await shared.Process.WaitUntilAsync(
                async token => await _project.GetRunningAsync(token) is [],
                Eventually.WaitTimeout,
                "the last task has nobody left to serve",
                Ct
            );
        }
        finally
        {
            clients.ForEach(c => c.Dispose());
        }
    }

    private static async Task<bool> IsServedAsync(TcpClient client)
    {
        var text = "ping"u8.ToArray();
        await client.GetStream().WriteAsync(text, Ct);
        var answer = new byte[text.Length];
        await client.GetStream().ReadExactlyAsync(answer, Ct);
        return answer.SequenceEqual(text);
    }

    private async Task<string[]> LogAsync() =>
        (
            await HostTool.RunAsync(
                Ct,
                "docker",
                "run",
                "--rm",
                "--network",
                "none",
                "--volume",
                $"{_project.Name}_log:/log",
                "busybox:1.36",
                "cat",
                "/log/all"
            )
        )
            .Trim()
            .Split('\n');
}
