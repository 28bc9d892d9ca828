using Gantry.Worker.Volumes;

namespace Gantry.UnitTests.Worker;

/// <summary>The engine fills a new volume from the image while the first container is created.</summary>
public sealed class NodeVolumeTests : IAsyncDisposable
{
    private readonly WorkerNode _worker = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private NodeVolumeProvisioner Volumes => _worker.Node.Volumes;

    [Fact]
    public async Task The_first_container_of_a_new_volume_is_created_alone_and_the_others_together()
    {
        var (first, second, third) = (
            new TaskCompletionSource<int>(),
            new TaskCompletionSource<int>(),
            new TaskCompletionSource<int>()
        );
        var (begun, all) = (new List<int>(), new TaskCompletionSource());
        await Volumes.EnsureAsync("data", mustBePlain: false, onWaiting: Assert.Fail, Ct);

        var one = Mount(1, first, "data", "logs");
        var two = Mount(2, second, "data");
        var three = Mount(3, third, "data");
        Assert.Equal([1], begun);
        first.SetResult(1);
        await one;
        await all.Task.WaitAsync(Ct);

        second.SetResult(2);
        third.SetResult(3);
        Assert.Equal((2, 3), (await two, await three));

        Task<int> Mount(int number, TaskCompletionSource<int> created, params string[] volumes) =>
            Volumes.MountAsync(
                volumes,
                () =>
                {
                    lock (begun)
                    {
                        begun.Add(number);
                        if (begun.Count == 3)
                            all.SetResult();
                    }

                    return created.Task;
                },
                Ct
            );
    }

    [Fact]
    public async Task The_next_mount_is_exclusive_again_after_a_failure_or_after_the_volume_is_recreated()
    {
        await Volumes.EnsureAsync("data", mustBePlain: false, onWaiting: Assert.Fail, Ct);
        await Assert.ThrowsAsync<InvalidOperationException>(() =>
            Volumes.MountAsync<int>(["data"], () => throw new InvalidOperationException(), Ct)
        );
        await AssertAloneAsync();
        await _worker.Engine.Volumes.RemoveAsync("data", force: false, Ct);
        await Volumes.EnsureAsync("data", mustBePlain: false, onWaiting: Assert.Fail, Ct);

        await AssertAloneAsync();
    }

    public ValueTask DisposeAsync() => _worker.DisposeAsync();

    private async Task AssertAloneAsync()
    {
        var created = new TaskCompletionSource<int>();
        var first = Volumes.MountAsync(["data"], () => created.Task, Ct);
        var second = Volumes.MountAsync(["data"], () => Task.FromResult(2), Ct);

        Assert.False(second.IsCompleted);

        created.SetResult(1);
        Assert.Equal((1, 2), (await first, await second));
    }
}
