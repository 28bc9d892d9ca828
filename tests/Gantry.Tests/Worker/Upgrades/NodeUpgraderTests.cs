using Gantry.Model.Wire;
using Gantry.Worker.Upgrades;

namespace Gantry.Tests.Worker.Upgrades;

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
        var result = await CallAsync(WorkerStreamType.ReceiveBinary, running, isInImage);

        Assert.Contains(reason, result.Problem, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFiles(_folder));
    }

    [Fact]
    public async Task A_binary_with_another_checksum_is_not_run()
    {
        Assert.Null((await CallAsync(WorkerStreamType.ReceiveBinary)).Problem);

        Assert.Contains("checksum", (await CallAsync(WorkerStreamType.RunBinary)).Problem, StringComparison.Ordinal);
    }

    private async Task<NodeUpgradeResult> CallAsync(
        WorkerStreamType kind,
        string running = "gantry",
        bool isInImage = false
    )
    {
        var ct = TestContext.Current.CancellationToken;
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
        var (worker, manager) = DuplexStream.CreatePair();
        await new ChunkedStreamWriter(manager).EndAsync(ct);
        await upgrader.RunAsync(kind, new NodeUpgradeRequest("00"), worker, ct);
        return await manager.ReadMessageAsync<NodeUpgradeResult>(ct);
    }
}
