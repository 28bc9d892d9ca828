using Gantry.ClusterTests.Testing;

namespace Gantry.ClusterTests.Operations;

public sealed class DeployMessageTests(SharedServer shared) : IClassFixture<SharedServer>
{
    private readonly ServerProcess _server = shared.Process;

    [Fact]
    public async Task A_deploy_message_appears_in_the_deployment_and_in_the_events()
    {
        var ct = TestContext.Current.CancellationToken;
        const string Why = "new checkout, see ticket 4711";
        var stack = RandomStack.CreateName("said");
        await File.WriteAllTextAsync(Path.Combine(_server.Folder, "compose.yaml"), Composes.Sleeper(), ct);

        (await RunAsync(ct, "deploy", stack, "--yes", "--message", Why)).Expect(0);

        var id = (await RunAsync(ct, "deployment", "ls", stack, "-q")).Expect(0).Output.Trim();
        Assert.Contains(
            Why,
            (await RunAsync(ct, "deployment", "ls", stack)).Expect(0).Output,
            StringComparison.Ordinal
        );
        Assert.Contains(
            $"\"message\": \"{Why}\"",
            (await RunAsync(ct, "deployment", "inspect", id, "-o", "json")).Expect(0).Output,
            StringComparison.Ordinal
        );
        Assert.Contains(
            $"deployed revision 1 of stack {stack}: {Why}",
            (await RunAsync(ct, "events")).Expect(0).Output,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task An_overlong_deploy_message_is_refused()
    {
        var ct = TestContext.Current.CancellationToken;
        await File.WriteAllTextAsync(Path.Combine(_server.Folder, "compose.yaml"), Composes.Sleeper(), ct);

        var rejected = (
            await RunAsync(ct, "deploy", RandomStack.CreateName("book"), "--yes", "-m", new string('x', 1_001))
        ).Expect(1);

        Assert.Contains("1001", rejected.Errors, StringComparison.Ordinal);
    }

    private Task<CommandOutcome> RunAsync(CancellationToken ct, params string[] args) =>
        new GantryCommand(_server.Folder).RunAsync(ct, [.. args, "--host", $"unix://{_server.SocketPath}"]);
}
