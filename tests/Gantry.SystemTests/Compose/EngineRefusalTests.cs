using Gantry.Cli.Output;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Compose;

/// <summary>Tests the engine's create and start errors, and the fixes that <c>gantry explain</c> suggests.</summary>
public sealed class EngineRefusalTests(SharedServer shared) : IClassFixture<SharedServer>
{
    private readonly ServerProcess _server = shared.Process;

    [Theory]
    [InlineData("runtime: no-such", "no-such", "does not have this runtime")]
    [InlineData(
        "volumes: [{type: bind, source: /no/such/folder, target: /x, bind: {create_host_path: false}}]",
        "/no/such/folder",
        "Create the path on here"
    )]
    [InlineData("gpus: [{driver: no-such, count: 1}]", "could not select device driver", "NVIDIA Container Toolkit")]
    [InlineData("sysctls: {net.nope: 1}", "/sys/net/nope", "Correct `sysctls` of main")]
    [InlineData("user: nobody-at-all", "nobody-at-all", "Correct `user` or group_add of main")]
    public async Task An_engine_refusal_is_shown_with_the_engine_message_and_a_fix(
        string key,
        string words,
        string advice
    )
    {
        var ct = TestContext.Current.CancellationToken;
        var stack = RandomStack.CreateName("refused");
        await File.WriteAllTextAsync(
            Path.Combine(_server.Folder, "compose.yaml"),
            Composes.Sleeper() + $"\n    restart: \"no\"\n    {key}\n",
            ct
        );

        (await RunAsync(ct, "deploy", stack, "--yes")).Expect(ExitCode.DeploymentFailed);

        var explained = (await RunAsync(ct, "explain", $"{stack}_main")).ExpectSuccess().Output;
        Assert.Contains(words, explained, StringComparison.Ordinal);
        Assert.Contains(advice, explained, StringComparison.Ordinal);
        await RunAsync(ct, "stack", "rm", stack, "--yes");
    }

    private Task<CommandOutcome> RunAsync(CancellationToken ct, params string[] args) =>
        new GantryCommand(_server.Folder).RunAsync(ct, [.. args, "--host", $"unix://{_server.SocketPath}"]);
}
