using Gantry.Worker.Volumes;

namespace Gantry.UnitTests.Worker.Volumes;

public sealed class VolumeTransferLockTests
{
    [Fact]
    public async Task A_command_waits_for_the_backup_of_its_volume_and_not_for_that_of_another()
    {
        var ct = TestContext.Current.CancellationToken;
        var transfers = new VolumeTransferLock();
        var backup = new TaskCompletionSource();
        var running = transfers.TryRunAsync("shop_data", () => backup.Task);

        var waiting = transfers.WaitUntilIdleAsync(["shop_media", "shop_data"], ct);
        await transfers.WaitUntilIdleAsync(["shop_media"], ct);
        Assert.False(waiting.IsCompleted);
        backup.SetException(new IOException("The disk is full."));
        await waiting;

        Assert.Null(await transfers.TryRunAsync("shop_data", () => Task.CompletedTask));
        Assert.Equal("The disk is full.", await running);
    }
}
