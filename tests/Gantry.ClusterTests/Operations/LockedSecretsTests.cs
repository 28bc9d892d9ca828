using Gantry.ClusterTests.Testing;
using Gantry.DockerTests.Testing;

namespace Gantry.ClusterTests.Operations;

/// <summary>A server whose secrets have a passphrase, started without it.</summary>
public sealed class LockedSecretsTests(LocalEngine engine)
{
    private const string Compose = """
        services: {web: {image: busybox:1.36, command: sleep infinity, stop_signal: SIGKILL, configs: [conf]}}
        configs: {conf: {content: hello}}
        """;

    [Fact]
    public async Task Containers_keep_running_while_operations_that_need_secrets_wait_for_the_passphrase()
    {
        var ct = TestContext.Current.CancellationToken;
        var stack = RandomStack.CreateName("locked");
        await using var server = await ServerProcess.StartAsync(engine, ct);
        await server.WaitForLocalNodeAsync(ct);
        await server.DeployAndWaitAsync(stack, Compose, ct);
        var passphrase = Path.Combine(server.Folder, "passphrase");
        await File.WriteAllTextAsync(passphrase, "open sesame\n", ct);
        await server.TerminateAsync(ct);
        server.PassphraseFile = passphrase;
        await server.StartAgainAsync(ct);
        await server.TerminateAsync(ct);
        var before = await server.Cluster.GetStartTimesAsync(stack, ct);

        server.PassphraseFile = null;
        await server.StartAgainAsync(ct);

        Assert.Contains(
            "gantry unlock",
            (await RunAsync(server, "", "config", "inspect", $"{stack}_conf")).Errors,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "gantry unlock",
            (await RunAsync(server, "", "secret", "set", "key", "--generate", "8")).Errors,
            StringComparison.Ordinal
        );
        (await RunAsync(server, "", "service", "restart", $"{stack}_web", "--detach")).Expect(0);
        await server.WaitUntilAsync(
            async token =>
                (await server.Api.GetTasksAsync(stack, all: false, token)).Any(t =>
                    t.Observed.Message?.Contains("gantry unlock", StringComparison.Ordinal) is true
                ),
            Eventually.WaitTimeout,
            "the new task waits for the passphrase",
            ct
        );
        Assert.Equal(before, await server.Cluster.GetStartTimesAsync(stack, ct));

        Assert.Contains(
            "Wrong passphrase",
            (await RunAsync(server, "open", "unlock", "--passphrase-stdin")).Errors,
            StringComparison.Ordinal
        );
        (await RunAsync(server, "open sesame", "unlock", "--passphrase-stdin")).Expect(0);
        await server.WaitUntilAsync(
            async token => await server.Cluster.GetStartTimesAsync(stack, token) is [var now] && now != before[0],
            Eventually.WaitTimeout,
            "the new task runs",
            ct
        );
    }

    private static Task<CommandOutcome> RunAsync(ServerProcess server, string input, params string[] args) =>
        new GantryCommand(server.Folder) { Input = input }.RunAsync(
            CancellationToken.None,
            ["--host", $"unix://{server.SocketPath}", .. args]
        );
}
