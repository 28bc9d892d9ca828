using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Compose;

/// <summary>A seccomp profile in a file beside the compose file, as people confine a browser or a build.</summary>
public sealed class SeccompProfileTests(SharedServer shared) : IClassFixture<SharedServer>
{
    private readonly ServerProcess _server = shared.Process;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_seccomp_profile_blocks_forbidden_operations()
    {
        var stack = RandomStack.CreateName("seccomp");
        await File.WriteAllTextAsync(
            Path.Combine(_server.Folder, $"{stack}.json"),
            """{"defaultAction": "SCMP_ACT_ALLOW", "syscalls": [{"names": ["mkdir", "mkdirat"], "action": "SCMP_ACT_ERRNO"}]}""",
            Ct
        );
        await File.WriteAllTextAsync(
            Path.Combine(_server.Folder, $"{stack}.yaml"),
            Composes.Shell(
                "mkdir /made; touch /touched && echo touched; exec sleep 3600",
                "stop_signal: SIGKILL",
                $"security_opt: ['seccomp=./{stack}.json']"
            ),
            Ct
        );

        (
            await new GantryCommand(_server.Folder) { ["GANTRY_HOST"] = $"unix://{_server.SocketPath}" }.RunAsync(
                Ct,
                "deploy",
                "-f",
                $"{stack}.yaml",
                stack
            )
        ).ExpectSuccess();

        await _server.WaitUntilAsync(
            token => _server.IsInServiceAsync(stack, token),
            Eventually.WaitTimeout,
            "it runs",
            Ct
        );
        var container = Assert.Single(await _server.Cluster.GetRunningAsync(stack, Ct)).Id;
        await _server.WaitUntilAsync(
            async token =>
                (await HostTool.RunAsync(token, "docker", "logs", container)).Contains(
                    "touched",
                    StringComparison.Ordinal
                ),
            Eventually.WaitTimeout,
            "it tells",
            Ct
        );
        Assert.NotEqual(
            0,
            (await HostTool.TryRunAsync(Ct, "docker", "exec", container, "test", "-d", "/made")).ExitCode
        );
    }
}
