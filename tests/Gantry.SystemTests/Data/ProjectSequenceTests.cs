using Gantry.SystemTests.Labs;
using Gantry.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Data;

/// <summary>Runs a <see cref="ProjectSequence"/> on two real nodes, with Compose on a third machine as the oracle.</summary>
public sealed class ProjectSequenceTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Each_step_is_refused_with_a_way_out_or_leaves_the_files_that_Compose_has(int seed)
    {
        Assert.SkipUnless(
            (await HostTool.TryRunAsync(Ct, "which", "docker-compose-5.5.1")).ExitCode == 0,
            "Compose 5.5.1 is missing. ./dev downloads it with micromamba."
        );
        await using var git = await GitServer.StartAsync();
        await using var cluster = await LabCluster.StartAsync(workers: 1, Ct, spares: 1);
        await cluster.AllowLateHeartbeatsAsync(Ct);

        await new RealSequence(cluster, git, seed).RunAsync(steps: 15);
    }

    private sealed class RealSequence(LabCluster cluster, GitServer git, int seed) : ProjectSequence(git, seed)
    {
        protected override string Compose =>
            """
                services:
                  app:
                    image: busybox:1.36
                    command: sleep 1d
                    stop_signal: SIGKILL
                    working_dir: /app
                    healthcheck: {test: "[ ${VERSION} != bad1 ]", interval: 1s, retries: 1}
                    volumes: ["./app:/app"]
                    x-gantry: {release: {progress_deadline: 30s}}
                """;

        protected override async Task<(int ExitCode, string Text)> TryRunGantryAsync(string command)
        {
            var outcome = await cluster.RunGantryAsync(Ct, command.Split(' '));
            return (outcome.ExitCode, outcome.Output + outcome.Errors);
        }

        protected override async Task<string> RunInContainerAsync(string script) =>
            (await cluster.RunGantryAsync(Ct, "exec", "shop_app", "sh", "-ec", script)).ExpectSuccess().Output.Trim();

        protected override Task<string> RunInOracleAsync(string script) =>
            RunComposeAsync($"exec -T app sh -ec '{script}'");

        protected override async Task PullAsync(string commit)
        {
            await base.PullAsync(commit);
            await RunComposeAsync("up -d");
        }

        private Task<string> RunComposeAsync(string command) =>
            Git.RunAsync(
                $"docker-compose-5.5.1 -H unix://{cluster.Lab.Machines[^1].Engine.SocketPath} {command}",
                Oracle
            );
    }
}
