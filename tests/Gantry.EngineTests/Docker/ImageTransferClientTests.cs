using System.Security.Cryptography;
using Gantry.Host.Files;
using Gantry.Host.Streams;
using Gantry.Model.Images;
using Gantry.Model.Nodes;
using Gantry.Testing.Docker;
using Gantry.Testing.Engine;
using Gantry.Wire;
using Gantry.Wire.Images;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Wire;

namespace Gantry.EngineTests.Docker;

/// <summary>Images that a node receives, on the image store that the engine has.</summary>
public sealed class ImageTransferClientTests(LocalEngine local) : IAsyncDisposable
{
    private readonly ImageOwner _owner = new($"gt-{RandomNumberGenerator.GetHexString(10, lowercase: true)}", "web");
    private readonly Random _random = new(RandomNumberGenerator.GetInt32(int.MaxValue));
    private readonly List<string> _loaded = [];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private DockerImageApi Images => local.Engine.Images;

    private NodeImageCatalog Catalog =>
        field ??= new(local.Engine, new PulledImages([], _ => { }), TimeProvider.System);

    [Theory]
    [InlineData(ImageLayer.TarType)]
    [InlineData(ImageLayer.GzipType)]
    public async Task Only_the_change_travels_and_the_engine_can_export_the_whole_image(string mediaType)
    {
        var files = TestImage.CreateFiles(_random, count: 50, maxBytes: 40_000);
        var lower = TestImage.CreateLayer([new("base", TestImage.CreateBytes(_random, 1_000_000))]);
        var first = await LoadAsync(TestImage.Create([lower, TestImage.CreateLayer(files)], mediaType));
        files["file-3"] = [.. files["file-3"], 1];
        var second = TestImage.Create([lower, TestImage.CreateLayer(files)]);

        var (sent, received) = await PushAsync(second);
        await Images.RemoveAsync(first.Id, force: true, Ct);

        Assert.InRange(sent, 1, 70_000);
        Assert.Equal(second.ContentId, received.ComputeContentId());
        using var spool = new SpoolFile(Path.GetTempPath());
        await using var archive = await Images.SaveAsync(received.Id, Ct);
        Assert.Equal(
            second.DiffIds,
            (await ImageArchive.ReadAsync(archive, spool, Ct)).Layers.Select(layer => layer.DiffId)
        );
    }

    [Fact]
    public async Task A_layer_that_an_image_has_twice_is_loaded()
    {
        var (twice, other) = (CreateSmallLayer(), CreateSmallLayer());
        await PushAsync(TestImage.Create([twice]));
        var image = TestImage.Create([twice, other, twice]);

        Assert.Equal(image.DiffIds, (await PushAsync(image)).Image.Layers);
    }

    [Fact]
    public async Task An_image_has_one_identity_whether_it_is_compressed_or_not()
    {
        var layer = CreateSmallLayer();
        await LoadAsync(TestImage.Create([layer], ImageLayer.GzipType));

        Assert.Equal(0, (await PushAsync(TestImage.Create([layer]))).Sent);
    }

    [Fact]
    public async Task The_engine_and_its_archive_agree_on_the_identity_of_an_image()
    {
        string[] settings =
        [
            "ENV A=1",
            "USER app",
            "EXPOSE 80",
            "VOLUME /data",
            "LABEL a=",
            "WORKDIR /app",
            "ENTRYPOINT [\"sh\"]",
            "HEALTHCHECK --interval=5s CMD true",
            // Engine 20.10 cannot import one.
            .. await local.Engine.PingAsync(Ct) < new EngineApiVersion(1, 42) ? [] : (string[])["STOPSIGNAL SIGINT"],
        ];
        await Images.ImportAsync(new MemoryStream(CreateSmallLayer()), _owner.Stack, "v1", settings, Ct);
        var image = await Images.InspectAsync($"{_owner.Stack}:v1", Ct);
        _loaded.Add(image.Id);

        using var spool = new SpoolFile(Path.GetTempPath());
        await using var archive = await Images.SaveAsync(image.Id, Ct);

        Assert.Equal(image.ComputeContentId(), (await ImageArchive.ReadAsync(archive, spool, Ct)).ContentId);
        Assert.Equal((ImageOrigin.Built, 0), (Catalog.Describe(image).Origin, Catalog.Describe(image).Digests.Count));
    }

    [Fact]
    public async Task An_image_in_containerds_store_is_read_without_an_export()
    {
        var image = TestImage.Create([CreateSmallLayer(), CreateSmallLayer()], ImageLayer.GzipType);
        var id = (await LoadAsync(image)).Id;

        var read = await new ContainerdContentReader(local.Engine).TryReadAsync(id, Ct);

        Assert.Equal(local.HasContainerdStore ? image.CreateManifest() : null, read?.CreateManifest());
    }

    [Fact]
    public async Task A_received_image_has_only_the_tag_that_keeps_it()
    {
        var image = TestImage.Create([CreateSmallLayer()]);

        var received = Catalog.Describe((await PushAsync(image)).Image);

        Assert.Equal([KeptImageName.Format(_owner, image.ContentId)], received.Tags);
        Assert.Equal((ImageOrigin.Sent, image.ContentId), (received.Origin, received.Identity));
    }

    [Fact]
    public async Task An_image_that_the_engine_cannot_unpack_is_refused_and_not_kept()
    {
        var image = TestImage.Create(
            [
                [.. Enumerable.Repeat((byte)'x', 2_000)],
            ],
            label: _owner.Stack
        );

        await Assert.ThrowsAsync<EngineException>(() => LoadAsync(image));

        Assert.Null(await Catalog.FindAsync(image.ContentId, _owner, Ct));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var id in _loaded.Distinct())
        {
            if (await Images.FindAsync(id, CancellationToken.None) is not null)
                await Images.RemoveAsync(id, force: true, CancellationToken.None);
        }
    }

    private byte[] CreateSmallLayer() => TestImage.CreateLayer([new("file", TestImage.CreateBytes(_random, 100))]);

    private async Task<ImageDetails> LoadAsync(ImageParts image)
    {
        _loaded.Add(await Images.LoadAsync((archive, ct) => ImageArchive.WriteAsync(image, archive, ct), Ct));
        return await Images.InspectAsync(_loaded[^1], Ct);
    }

    private async Task<(long Sent, ImageDetails Image)> PushAsync(ImageParts image)
    {
        var transfers = new ImageTransferClient(
            local.Engine,
            Catalog,
            NoImageSource.OpenAsync,
            Path.GetTempPath(),
            TimeProvider.System
        );
        var (client, node) = DuplexStream.CreatePair();
        var receiving = transfers.ReceiveAsync(new(Name: null, _owner), node, Ct);
        var sender = new ImageSender(client);
        await sender.SendAsync(image.ToOffer(), _ => Task.FromResult(image), Ct);
        var result = await client.ReadMessageAsync<ImageTransferResult>(Ct);
        await receiving;
        Assert.Null(result.Problem);
        var received = (await Catalog.FindAsync(result.Id, _owner, Ct))!;
        _loaded.Add(received.Id);
        return (sender.SentBytes, received);
    }
}
