using Gantry.Host.Streams;
using Gantry.Manager.Dispatch;
using Gantry.Wire;

namespace Gantry.UnitTests.Manager.Dispatch;

public sealed class WorkerSessionStreamTests
{
    [Fact(Timeout = 60_000)]
    public async Task A_transfer_to_a_node_that_stops_reading_ends_with_its_session()
    {
        var ct = TestContext.Current.CancellationToken;
        using var sessionCts = new CancellationTokenSource();
        await using var stream = new WorkerSessionStream(DuplexStream.CreatePair().One, sessionCts.Token);
        var write = stream.WriteAsync(new byte[4 << 20], ct).AsTask();
        Assert.False(write.IsCompleted);

        await sessionCts.CancelAsync();

        await write;
        await stream.FlushAsync(ct);
        await Assert.ThrowsAsync<WorkerConnectionException>(() => stream.ReadMessageAsync<NodeUpgradeResult>(ct));
    }
}
