using Gantry.Host.Streams;
using Gantry.Testing.Docker;
using Gantry.Wire;
using Gantry.Wire.Images;

namespace Gantry.UnitTests.Wire;

/// <summary>A sender and a receiver of images, without engines.</summary>
public sealed class ImageDeltaTests
{
    private static readonly string[] MediaTypes = [ImageLayer.TarType, ImageLayer.GzipType, ImageLayer.ZstdType];

    public static TheoryData<int> Seeds => [.. Enumerable.Range(0, 18)];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Of_a_changed_layer_only_the_changes_travel(int seed)
    {
        var random = new Random(seed);
        var files = TestImage.CreateFiles(random, count: 100, maxBytes: 40_000);
        files["large"] = TestImage.CreateBytes(random, 3_000_000);
        var previous = TestImage.Create([TestImage.CreateLayer(files)], MediaTypes[seed % 3]);

        files["large"] = InsertLine(random, files["large"]);
        files["file-7"] = InsertLine(random, files["file-7"]);
        files["renamed"] = files["file-20"];
        files["added"] = TestImage.CreateBytes(random, 1_000);
        files.Remove($"file-{random.Next(10, 100)}");

        // A fresh checkout gives every file another time.
        var layer = TestImage.CreateLayer(files, modifiedAt: seed % 2);
        var (sent, received) = await TransferAsync(
            TestImage.Create([layer], MediaTypes[seed / 3 % 3]),
            previous.Layers
        );

        Assert.Equal(layer, Assert.Single(received));
        Assert.InRange(sent, 1_000, layer.Length / 25);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Any_bytes_arrive_unchanged(int seed)
    {
        var random = new Random(seed);
        var pieces = TestImage
            .CreateFiles(random, count: 8, maxBytes: 200_000)
            .Values.Append(new byte[300_000])
            .ToArray();
        var layers = Enumerable.Range(0, 4).Select(_ => Mix()).Append([]).ToList();
        var previous = TestImage.Create([Mix(), Mix()], MediaTypes[seed % 3]);

        var (_, received) = await TransferAsync(TestImage.Create(layers, MediaTypes[seed / 3 % 3]), previous.Layers);

        Assert.Equal(layers, received);

        byte[] Mix() => [.. random.GetItems(pieces, random.Next(1, 6)).SelectMany(piece => piece)];
    }

    [Fact]
    public async Task A_long_unchanged_run_arrives_whole()
    {
        var large = TestImage.CreateBytes(new Random(1), 40_000_000);
        var previous = TestImage.Create([TestImage.CreateLayer([new("large", large)])]);
        var layer = TestImage.CreateLayer([new("large", large), new("small", [1])]);

        var (sent, received) = await TransferAsync(TestImage.Create([layer]), previous.Layers);

        Assert.True(layer.AsSpan().SequenceEqual(received[0]));
        Assert.InRange(sent, 1, 1_000);
    }

    [Fact]
    public async Task A_layer_that_cannot_be_rebuilt_is_sent_whole()
    {
        var layer = TestImage.CreateLayer(TestImage.CreateFiles(new Random(1), count: 20, maxBytes: 40_000));
        var image = TestImage.Create([layer]);
        var previous = TestImage.Create([
            [.. layer, .. new byte[512]],
        ]);

        // Hashes in the wrong order have the effect of a collision.
        var (sent, received) = await TransferAsync(image, previous.Layers, stream => new SwappedHashes(stream));

        Assert.Equal(layer, Assert.Single(received));
        Assert.InRange(sent, layer.Length * 9L / 10, layer.Length * 2L);
    }

    [Fact]
    public async Task A_layer_with_another_content_than_its_ID_is_refused()
    {
        var honest = TestImage.Create([
            [1, 2, 3],
        ]);
        var forged = new ImageParts(honest.Config);
        forged.Add(ImageLayer.CreateUncompressed(honest.DiffIds[0], 3, () => new MemoryStream([4, 5, 6])));

        var refusal = await Assert.ThrowsAsync<InvalidDataException>(() => TransferAsync(forged, []));

        Assert.Contains("has another content", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_layer_that_the_senders_engine_left_out_is_named()
    {
        var image = new ImageParts(
            TestImage
                .Create([
                    [1, 2, 3],
                ])
                .Config
        );

        var refusal = await Assert.ThrowsAsync<InvalidDataException>(() => TransferAsync(image, []));

        Assert.Contains($"cannot export layer {image.DiffIds[0]}", refusal.Message, StringComparison.Ordinal);
    }

    private static byte[] InsertLine(Random random, byte[] file)
    {
        var position = random.Next(file.Length);
        return [.. file[..position], .. "print('new')\n"u8, .. file[position..]];
    }

    /// <returns>The bytes that were sent, and the uncompressed layers at the receiver.</returns>
    private static async Task<(long Sent, List<byte[]> Layers)> TransferAsync(
        ImageParts image,
        IReadOnlyCollection<ImageLayer> previous,
        Func<Stream, Stream>? disturb = null
    )
    {
        var (from, to) = DuplexStream.CreatePair();
        var sender = new ImageSender(from);
        var sending = sender.SendAsync(image.ToOffer(), _ => Task.FromResult(image), Ct);
        await to.ReadMessageAsync<ImageOffer>(Ct);
        using var receiver = new ImageReceiver(
            disturb?.Invoke(to) ?? to,
            new PreviousImage(previous),
            Path.GetTempPath()
        );
        var receiving = receiver.ReceiveAsync(Ct);
        await sending;
        var received = await receiving;
        Assert.Equal(image.ContentId, received.ContentId);
        return (sender.SentBytes, [.. received.DiffIds.Select(diffId => ReadAll(received.FindLayer(diffId)!))]);
    }

    private static byte[] ReadAll(ImageLayer layer)
    {
        using var stream = layer.Open!();
        var bytes = new byte[stream.Length];
        stream.ReadExactly(bytes);
        return bytes;
    }

    private sealed class PreviousImage(IReadOnlyCollection<ImageLayer> layers) : IReusableLayers
    {
        public Task<IReadOnlyList<ImageLayer>> ListKnownAsync(ImageParts image, CancellationToken ct) =>
            Task.FromResult<IReadOnlyList<ImageLayer>>([]);

        public Task<IReadOnlyCollection<ImageLayer>> ListPreviousAsync(CancellationToken ct) => Task.FromResult(layers);
    }

    /// <summary>Swaps the first two hashes in the frame that a receiver writes.</summary>
    private sealed class SwappedHashes(Stream inner) : UnseekableStream
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            inner.ReadAsync(buffer, cancellationToken);

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            var bytes = buffer.ToArray();
            var written = bytes[0] == '{' ? bytes : [.. bytes[..4], .. bytes[12..20], .. bytes[4..12], .. bytes[20..]];
            return inner.WriteAsync(written, cancellationToken);
        }
    }
}
