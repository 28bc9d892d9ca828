using Gantry.Host.Streams;
using Gantry.Model.NodeOperations;
using Gantry.Wire;
using Gantry.Worker.Commands;
using Gantry.Worker.Upgrades;

namespace Gantry.UnitTests.Worker.Upgrades;

/// <summary>The cases in which a node refuses a new binary.</summary>
public sealed class NodeUpgraderTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("gantry-upgrade-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("gantry", true, "container image")]
    [InlineData("missing/gantry", false, "Cannot replace")]
    [InlineData("gantry.trial", false, "earlier upgrade")]
    public async Task A_binary_that_cannot_be_installed_is_not_stored(string running, bool isInImage, string reason)
    {
        var result = await UploadAsync(CreateCommands(running, isInImage));

        Assert.Contains(reason, result.Problem, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFiles(_folder));
    }

    [Fact]
    public async Task A_binary_with_another_checksum_is_not_run()
    {
        var commands = CreateCommands();
        Assert.Null((await UploadAsync(commands)).Problem);

        var refusal = await Assert.ThrowsAsync<NodeOperationException>(() =>
            commands.RunAsync(
                new NodeCommand.RunBinary("00", TimeSpan.Zero),
                new NodeCall(Stream.Null, TestContext.Current.CancellationToken)
            )
        );

        Assert.Contains("checksum", refusal.Message, StringComparison.Ordinal);
    }

    private NodeCommandTable CreateCommands(string running = "gantry", bool isInImage = false)
    {
        var upgrader = new NodeUpgrader(
            new BinaryPaths($"{_folder}/{running}"),
            _ => Task.FromResult(true),
            _ => Assert.Fail("The node restarted."),
            () => Assert.Fail("The node stopped."),
            TimeProvider.System
        )
        {
            IsInImage = isInImage,
        };
        var commands = new NodeCommandTable();
        upgrader.AddTo(commands);
        return commands;
    }

    private static async Task<NodeUpgradeResult> UploadAsync(NodeCommandTable commands)
    {
        var ct = TestContext.Current.CancellationToken;
        var (worker, manager) = DuplexStream.CreatePair();
        await new ChunkedStreamWriter(manager).EndAsync(ct);
        await commands.RunAsync(new NodeCommand.ReceiveBinary(), new NodeCall(worker, ct));
        return await manager.ReadMessageAsync<NodeUpgradeResult>(ct);
    }
}
