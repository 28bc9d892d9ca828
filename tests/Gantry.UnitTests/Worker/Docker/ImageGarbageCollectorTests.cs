using Gantry.Model.Images;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Testing.Engine;
using Gantry.Worker.Docker;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.Worker.Docker;

public sealed class ImageGarbageCollectorTests : IAsyncDisposable
{
    private readonly WorkerNode _worker = new();
    private readonly ImageGarbageCollector _imageCollector;
    private double _diskUsed;

    public ImageGarbageCollectorTests() =>
        _imageCollector = new ImageGarbageCollector(
            _worker.Engine,
            _worker.Node.Images.Catalog,
            _worker.Pulled,
            new RegistryImageCheck(
                _worker.Engine,
                (_, _, _) => Task.FromResult<EngineRegistryAuth?>(null),
                _worker.Time
            ),
            _ => _diskUsed,
            _worker.Time,
            NullLogger<ImageGarbageCollector>.Instance
        );

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_image_is_removed_a_day_after_its_last_use()
    {
        await RunAndRemoveAsync("sim:v1");
        _imageCollector.SetRetainedImages(["sim:v1"]);
        _worker.Time.Advance(TimeSpan.FromDays(3));
        await _imageCollector.CollectAsync(Ct);
        _imageCollector.SetRetainedImages([]);

        _worker.Time.Advance(TimeSpan.FromHours(23));
        await _imageCollector.CollectAsync(Ct);
        Assert.Equal(["sim:v1"], await ImagesAsync());
        _worker.Time.Advance(TimeSpan.FromHours(1));
        await _imageCollector.CollectAsync(Ct);

        Assert.Empty(await ImagesAsync());
        Assert.Empty(_worker.Pulled.All);
    }

    [Theory]
    [InlineData(false, "sim:v0 sim:v2")]
    [InlineData(true, "sim:v0 sim:v1 sim:v2")]
    public async Task A_prune_removes_unused_images_at_once_but_none_that_is_kept_or_foreign(bool isDryRun, string left)
    {
        _worker.Engine.AddLocalImage("sim:v0");
        await RunAndRemoveAsync("sim:v1");
        await RunAndRemoveAsync("sim:v2");
        _imageCollector.SetRetainedImages(["sim:v2"]);

        var pruned = await _imageCollector.PruneAsync(isDryRun, Ct);

        Assert.Equal(["sim:v1"], pruned.Select(i => i.Name));
        Assert.Equal(left.Split(' '), (await ImagesAsync()).Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_image_that_was_built_here_has_a_tag_while_a_revision_can_return_to_it(bool hasRun)
    {
        _worker.Engine.AddLocalImage("app:1", new SimulatedImage());
        var id = (await _worker.Engine.Images.InspectAsync("app:1", Ct)).ComputeContentId();
        if (hasRun)
            await RunAndRemoveAsync("app:1");
        _imageCollector.SetRetainedImages([id, KeptImageName.Format(new("shop", "web"), id)]);

        _worker.Time.Advance(TimeSpan.FromDays(3));
        await _imageCollector.CollectAsync(Ct);
        Assert.Equal([null, id], (await ImagesAsync()).Select(KeptImageName.FindId));

        _imageCollector.SetRetainedImages([]);
        _worker.Time.Advance(TimeSpan.FromDays(1));
        await _imageCollector.CollectAsync(Ct);
        Assert.Equal(["app:1"], await ImagesAsync());
    }

    [Fact]
    public async Task No_image_is_removed_before_the_manager_sends_the_keep_list()
    {
        await RunAndRemoveAsync("sim:v1");
        _worker.Time.Advance(TimeSpan.FromDays(3));
        _diskUsed = 0.99;

        await _imageCollector.CollectAsync(Ct);

        Assert.Equal(["sim:v1"], await ImagesAsync());
    }

    [Fact]
    public async Task A_preexisting_image_is_kept_even_if_a_task_pulled_it_again()
    {
        _worker.Engine.AddLocalImage("sim:v1");
        await RunAndRemoveAsync("sim:v1", PullPolicy.Always);
        _imageCollector.SetRetainedImages([]);
        _diskUsed = 0.99;

        await _imageCollector.CollectAsync(Ct);

        Assert.Equal(["sim:v1"], await ImagesAsync());
        Assert.Empty(_worker.Pulled.All);
    }

    [Fact]
    public async Task Unused_images_are_removed_only_until_the_disk_is_no_longer_full()
    {
        await RunAndRemoveAsync("sim:v1");
        _worker.Time.Advance(TimeSpan.FromMinutes(1));
        await RunAndRemoveAsync("sim:v2");
        _imageCollector.SetRetainedImages([]);
        _diskUsed = 0.9;
        _worker.Engine.Gate.Fault = call =>
        {
            if (call.Operation == "remove image")
                _diskUsed = 0.5;
            return null;
        };

        await _imageCollector.CollectAsync(Ct);

        Assert.Equal(["sim:v2"], await ImagesAsync());
    }

    [Fact]
    public async Task A_deploy_that_names_an_image_while_it_is_collected_keeps_it()
    {
        await RunAndRemoveAsync("sim:v1");
        _imageCollector.SetRetainedImages([]);
        _diskUsed = 0.9;
        _worker.Engine.Gate.Fault = call =>
        {
            if (call.Operation == "list containers")
                _imageCollector.SetRetainedImages(["sim:v1"]);
            return null;
        };

        await _imageCollector.CollectAsync(Ct);

        Assert.Equal(["sim:v1"], await ImagesAsync());
    }

    public async ValueTask DisposeAsync()
    {
        _imageCollector.Dispose();
        await _worker.DisposeAsync();
    }

    private async Task RunAndRemoveAsync(string image, PullPolicy policy = PullPolicy.Missing)
    {
        var task = _worker.NewTask(image, spec: new ContainerSpec(image) { PullPolicy = policy });
        var runner = _worker.Run(task);
        await _worker.ReachesAsync(task, TaskState.Running);
        runner.SetDesired(task with { Desired = DesiredTaskState.Remove });
        await WorkerNode.WaitUntilAsync(() => runner.IsFinished);
    }

    private async Task<List<string>> ImagesAsync() =>
        [.. (await _worker.Engine.Images.ListAsync(EngineObjectFilter.None, Ct)).SelectMany(i => i.RepoTags)];
}
