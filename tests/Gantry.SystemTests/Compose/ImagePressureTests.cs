using Gantry.Model.Services;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;
using Gantry.Testing.Engine;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Usage;
using Gantry.Worker.Docker.Wire;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.SystemTests.Compose;

/// <summary>Image collection on an engine whose disk really is full.</summary>
public sealed class ImagePressureTests
{
    private const int Mebibyte = 1024 * 1024;

    [Fact]
    public async Task Disk_pressure_removes_only_unused_images()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var registry = await LocalRegistry.StartAsync(ct);
        await using var disk = await SmallDisk.MountAsync(64, ct);
        await using var engine = await OwnEngine.StartAsync(ct, dataRoot: disk.Folder);
        var pulled = new PulledImages([], _ => { });
        var images = new NodeImagePuller(
            engine.Engine,
            (_, _, _) => Task.FromResult<EngineRegistryAuth?>(registry.Login),
            new ImageTransferClient(
                engine.Engine,
                new NodeImageCatalog(engine.Engine, pulled, TimeProvider.System),
                NoImageSource.OpenAsync,
                Path.GetTempPath(),
                TimeProvider.System
            ),
            pulled,
            TimeProvider.System,
            NullLogger<NodeImagePuller>.Instance
        );
        using var imageCollector = new ImageGarbageCollector(
            engine.Engine,
            images.Catalog,
            pulled,
            new RegistryImageCheck(
                engine.Engine,
                (_, _, _) => Task.FromResult<EngineRegistryAuth?>(null),
                TimeProvider.System
            ),
            HostDiskUsageReader.GetUsedShare,
            TimeProvider.System,
            NullLogger<ImageGarbageCollector>.Instance
        );
        foreach (var name in (string[])["running", "named", "unused"])
        {
            await registry.PushAsync($"team/{name}", "v1", ct, ballastBytes: 6 * Mebibyte);
            await images.EnsureAsync(Image(registry, name), new ContainerSpec(name), _ => { }, ct);
        }

        await engine.Engine.Containers.CreateAsync(
            "uses-it",
            new CreateContainerRequest
            {
                Image = Image(registry, "running"),
                HostConfig = new() { NetworkMode = "none" },
            },
            platform: null,
            ct
        );
        imageCollector.SetRetainedImages([Image(registry, "named")]);

        await imageCollector.CollectAsync(ct);
        Assert.Equal(["named", "running", "unused"], await PresentAsync(engine, registry, ct));

        disk.Fill(leaving: 0.1);
        await imageCollector.CollectAsync(ct);
        Assert.Equal(["named", "running"], await PresentAsync(engine, registry, ct));
        Assert.NotNull(await engine.Engine.Images.FindAsync(LocalEngine.Busybox, ct));
    }

    private static string Image(LocalRegistry registry, string name) => $"{registry.Host}/team/{name}:v1";

    private static async Task<IReadOnlyList<string>> PresentAsync(
        OwnEngine engine,
        LocalRegistry registry,
        CancellationToken ct
    ) =>
        [
            .. (await engine.Engine.Images.ListAsync(EngineObjectFilter.None, ct))
                .SelectMany(i => i.RepoTags)
                .Where(t => t.StartsWith(registry.Host, StringComparison.Ordinal))
                .Select(t => t.Split('/')[^1].Split(':')[0])
                .Order(StringComparer.Ordinal),
        ];
}
