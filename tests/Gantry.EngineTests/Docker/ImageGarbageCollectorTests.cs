using Gantry.EngineTests.Testing;
using Gantry.Model.Services;
using Gantry.Testing.Docker;
using Gantry.Worker.Docker;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.EngineTests.Docker;

public sealed class ImageGarbageCollectorTests(LocalEngine local)
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_unused_pulled_image_is_removed_and_a_preexisting_one_is_kept()
    {
        await using var registry = await LocalRegistry.StartAsync(Ct);
        await registry.PushAsync("team/app", "v1", Ct);
        var image = $"{registry.Host}/team/app:v1";
        await using var worker = new RealWorker(local.Engine, (_, _, _) =>
            Task.FromResult<EngineRegistryAuth?>(registry.Login)
        );
        using var imageCollector = new ImageGarbageCollector(
            local.Engine,
            worker.Node.Images.Catalog,
            worker.Pulled,
            new RegistryImageCheck(
                local.Engine,
                (_, _, _) => Task.FromResult<EngineRegistryAuth?>(null),
                TimeProvider.System
            ),
            _ => 0.99,
            TimeProvider.System,
            NullLogger<ImageGarbageCollector>.Instance
        );
        var task = worker.NewTask(RealWorker.Shell("sleep 1000") with { Image = image });
        await worker.RunAsync(task, Ct);
        Assert.NotEmpty(worker.Pulled.All);

        imageCollector.SetRetainedImages([]);
        await imageCollector.CollectAsync(Ct);
        Assert.NotNull(await worker.Node.Engine.Images.FindAsync(image, Ct));

        await local.Engine.Containers.RemoveAsync(task.ContainerName, force: true, volumes: true, Ct);
        imageCollector.SetRetainedImages([image]);
        await imageCollector.CollectAsync(Ct);
        Assert.NotNull(await worker.Node.Engine.Images.FindAsync(image, Ct));

        imageCollector.SetRetainedImages([]);
        await imageCollector.CollectAsync(Ct);
        Assert.Null(await worker.Node.Engine.Images.FindAsync(image, Ct));
        Assert.NotNull(await worker.Node.Engine.Images.FindAsync(LocalEngine.Busybox, Ct));
    }

    [Fact]
    public async Task An_image_that_somebody_tagged_meanwhile_stays()
    {
        await using var registry = await LocalRegistry.StartAsync(Ct);
        await registry.PushAsync("team/app", "v2", Ct);
        var image = $"{registry.Host}/team/app:v2";
        await using var worker = new RealWorker(local.Engine, (_, _, _) =>
            Task.FromResult<EngineRegistryAuth?>(registry.Login)
        );
        using var imageCollector = new ImageGarbageCollector(
            local.Engine,
            worker.Node.Images.Catalog,
            worker.Pulled,
            new RegistryImageCheck(
                local.Engine,
                (_, _, _) => Task.FromResult<EngineRegistryAuth?>(null),
                TimeProvider.System
            ),
            _ => 0.99,
            TimeProvider.System,
            NullLogger<ImageGarbageCollector>.Instance
        );
        await worker.Node.Images.EnsureAsync(image, new ContainerSpec(image), _ => { }, Ct);
        var theirs = $"gt-{registry.Host.Split(':')[1]}";
        await local.Engine.Images.TagAsync(image, theirs, "mine", Ct);
        try
        {
            imageCollector.SetRetainedImages([]);
            await imageCollector.CollectAsync(Ct);

            Assert.NotNull(await worker.Node.Engine.Images.FindAsync($"{theirs}:mine", Ct));
        }
        finally
        {
            await local.Engine.Images.RemoveAsync($"{theirs}:mine", force: true, CancellationToken.None);
            await local.Engine.Images.RemoveAsync(image, force: true, CancellationToken.None);
        }
    }
}
