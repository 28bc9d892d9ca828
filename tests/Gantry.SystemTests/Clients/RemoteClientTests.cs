using Gantry.Cli.Client;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Clients;

/// <summary>The command line over the network, with the context that the server wrote at its first start.</summary>
public sealed class RemoteClientTests(SharedServer shared) : IClassFixture<SharedServer>
{
    private const int Unauthorised = 10;
    private const int Interrupted = 130;

    private readonly ServerProcess _server = shared.Process;

    private CliContextFileEntry Context => new CliContextFile(_server.ConfigPath).Load().Contexts.Single();

    [Fact]
    public async Task A_watch_shows_what_happens_until_it_is_interrupted()
    {
        var ct = TestContext.Current.CancellationToken;
        var stack = RandomStack.CreateName("watched");
        var command = new GantryCommand(_server.Folder) { ["GANTRY_CONFIG"] = _server.ConfigPath };

        var hasBegun = false;
        var exitCode = await command.WatchAsync(
            ["stack", "ls", "--watch", "--context", "here"],
            async line =>
            {
                if (!hasBegun)
                    await _server.Api.DeployAsync(stack, Composes.Sleeper(), ct);
                hasBegun = true;
                return line.Contains(stack, StringComparison.Ordinal);
            },
            ct
        );

        Assert.True(hasBegun, "The head of the list comes before anything happens.");
        Assert.Equal(Interrupted, exitCode);
    }

    [Fact]
    public async Task A_token_in_the_environment_overrides_context_and_socket_credentials()
    {
        var ct = TestContext.Current.CancellationToken;
        var command = new GantryCommand(_server.Folder) { ["GANTRY_CONFIG"] = _server.ConfigPath };
        string[] context = ["--context", Context.Name];
        (await command.RunAsync(ct, ["user", "create", "eve", "--role", "viewer", "--no-password", .. context])).Expect(
            0
        );
        command["GANTRY_TOKEN"] = (await command.RunAsync(ct, ["token", "create", "t", "--user", "eve", .. context]))
            .ExpectSuccess()
            .Output.Trim();

        foreach (var server in (string[][])[context, ["--host", $"unix://{_server.SocketPath}"]])
        {
            (await command.RunAsync(ct, ["stack", "ls", .. server])).ExpectSuccess();
            (await command.RunAsync(ct, ["user", "ls", .. server])).Expect(Unauthorised);
        }
    }
}
