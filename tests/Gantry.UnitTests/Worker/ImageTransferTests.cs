using Gantry.Host.Files;
using Gantry.Host.Streams;
using Gantry.Model.Ids;
using Gantry.Model.Images;
using Gantry.Model.Services;
using Gantry.Testing.Docker;
using Gantry.Testing.Engine;
using Gantry.Wire;
using Gantry.Wire.Images;
using Gantry.Worker.Docker;

namespace Gantry.UnitTests.Worker;

/// <summary>Images that a worker gets from another node, over a stream that the manager would pass on.</summary>
public sealed class ImageTransferTests : IAsyncDisposable
{
    private const string Image = "shop/web:1";

    private readonly WorkerNode _worker = new();
    private readonly WorkerNode _other = new();
    private readonly List<ImageTransferRequest> _requests = [];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_image_that_no_registry_has_comes_from_another_node()
    {
        _other.Engine.AddLocalImage(Image, new SimulatedImage());
        _worker.ImageStreams = _ =>
            Task.FromResult(
                Serve(
                    async (stream, request) => await _other.Node.Images.Transfers.SendAsync(request.Image, stream, Ct)
                )
            );

        var image = await _worker.Node.Images.EnsureAsync(Image, new ContainerSpec(Image), _ => { }, Ct);

        Assert.Equal((await _other.Engine.Images.FindAsync(Image, Ct))!.Id, image.Id);
        Assert.True(Assert.Single(_requests).IsOnlyIfLocal);
        Assert.True(_worker.Pulled.Has(image.Id), "It is collected when nobody needs it, like a pulled one.");
    }

    [Fact]
    public async Task When_a_sender_fails_another_one_continues()
    {
        _other.Engine.AddLocalImage(Image, new SimulatedImage());
        var broken = IdGenerator.CreateSeeded(3).CreateNodeId();
        _worker.ImageStreams = _ =>
            Task.FromResult(
                Serve(
                    async (stream, request) =>
                    {
                        if (request.Failed.Contains(broken))
                        {
                            await _other.Node.Images.Transfers.SendAsync(request.Image, stream, Ct);
                            return;
                        }

                        await stream.WriteMessageAsync(new ImageOffer("sha256:1", 100, []) { From = broken }, Ct);
                        await stream.ReadMessageAsync<ImageOfferResponse>(Ct);
                        await new ChunkedStreamWriter(stream).WriteAsync(new byte[10], Ct);
                    }
                )
            );

        await _worker.Node.Images.EnsureAsync(Image, new ContainerSpec(Image), _ => { }, Ct);

        Assert.Equal([0, 1], _requests.Select(r => r.Failed.Count));
        Assert.NotNull(await _worker.Engine.Images.FindAsync(Image, Ct));
    }

    [Fact]
    public async Task An_image_that_tasks_ask_for_by_name_and_by_id_is_sent_once()
    {
        _other.Engine.AddLocalImage(Image, new SimulatedImage());
        var details = await _other.Engine.Images.InspectAsync(Image, Ct);
        var (requested, sent) = (0, 0);
        using var spool = new SpoolFile(Path.GetTempPath());
        var bothAsked = new TaskCompletionSource();
        _worker.ImageStreams = _ =>
            Task.FromResult(
                Serve(
                    async (stream, _) =>
                    {
                        if (Interlocked.Increment(ref requested) == 2)
                            bothAsked.SetResult();
                        await new ImageSender(stream).SendAsync(
                            new ImageOffer(details.ComputeContentId(), details.Size, []),
                            SaveAsync,
                            Ct
                        );
                    }
                )
            );

        await Task.WhenAll(
            _worker.Node.Images.EnsureAsync(Image, new ContainerSpec(Image), _ => { }, Ct),
            _worker.Node.Images.EnsureAsync(details.ComputeContentId(), new ContainerSpec(Image), _ => { }, Ct)
        );

        Assert.Equal((2, 1), (requested, sent));

        async Task<ImageParts> SaveAsync(CancellationToken ct)
        {
            Interlocked.Increment(ref sent);
            await bothAsked.Task;
            return await ImageArchive.ReadAsync(await _other.Engine.Images.SaveAsync(details.Id, ct), spool, ct);
        }
    }

    [Fact]
    public async Task An_image_that_a_client_sends_is_collected_like_a_pulled_one()
    {
        _other.Engine.AddLocalImage(Image, new SimulatedImage());
        var (client, node) = DuplexStream.CreatePair();
        var receiving = _worker.Node.Images.Transfers.ReceiveAsync(new(Image), node, Ct);

        await _other.Node.Images.Transfers.SendAsync(Image, client, Ct);
        var result = await client.ReadMessageAsync<ImageTransferResult>(Ct);
        await receiving;

        var image = await _worker.Engine.Images.InspectAsync(Image, Ct);
        Assert.Equal(image.ComputeContentId(), result.Id);
        Assert.True(_worker.Pulled.Has(image.Id));
    }

    [Theory]
    [InlineData("shop", true, true)]
    [InlineData("blog", false, true)]
    [InlineData("blog", true, false)]
    public async Task A_deployer_of_single_stacks_uses_and_learns_of_no_image_of_another_stack(
        string stack,
        bool isConfined,
        bool isSpared
    )
    {
        var random = new Random(1);
        var files = TestImage.CreateFiles(random, count: 20, maxBytes: 40_000);
        var (lower, upper) = (TestImage.CreateBytes(random, 50_000), TestImage.CreateLayer(files));
        var first = TestImage.Create([lower, upper]);
        await PushAsync(first, new(null, new ImageOwner("shop", "web")));
        var command = new NodeCommand.ReceiveImage(null, new ImageOwner(stack, "web"), isConfined);
        files["new"] = [1];

        var sent = await PushAsync(TestImage.Create([lower, TestImage.CreateLayer(files)]), command);
        var again = await PushAsync(first, command with { Owner = new ImageOwner(isSpared ? stack : "third") });

        Assert.InRange(sent, isSpared ? 1 : lower.Length + (upper.Length * 9 / 10), isSpared ? 2_000 : int.MaxValue);
        Assert.Equal(isSpared, again == 0);
    }

    [Fact]
    public async Task No_client_can_set_a_tag_by_which_the_node_finds_pinned_images()
    {
        var pinned = $"sha256:{new string('1', 64)}";

        await PushAsync(
            TestImage.Create([
                [1],
            ]),
            new(KeptImageName.Format(new("shop", "web"), pinned))
        );

        Assert.Null(await _worker.Node.Images.Catalog.FindAsync(pinned, new("shop", "web"), Ct));
    }

    [Fact]
    public async Task Concurrent_transfers_of_an_image_share_one_engine_save()
    {
        var saves = 0;
        _other.Engine.AddLocalImage(Image, new SimulatedImage());
        _other.Engine.Gate.Fault = call =>
        {
            saves += call.Operation == "save image" ? 1 : 0;
            return null;
        };
        var images = new SavedImages(_other.Engine, Path.GetTempPath());
        await using (
            SavedImages.Lease one = images.Open(Image),
                other = images.Open(Image)
        )
            Assert.Same(await one.Image, await other.Image);
        Assert.Equal(1, saves);

        await using var later = images.Open(Image);
        await later.Image;
        Assert.Equal(2, saves);
    }

    [Fact]
    public async Task An_image_that_the_engine_could_not_save_is_saved_again_for_the_next_node()
    {
        var saves = 0;
        _other.Engine.AddLocalImage(Image, new SimulatedImage());
        _other.Engine.Gate.Fault = call =>
            call.Operation == "save image" && ++saves == 1
                ? EngineException.CreateRefused(null, call, "the disk is full")
                : null;
        var images = new SavedImages(_other.Engine, Path.GetTempPath());

        await using var first = images.Open(Image);
        await Assert.ThrowsAsync<EngineException>(() => first.Image);
        await using var second = images.Open(Image);

        Assert.Single((await second.Image).Layers);
    }

    /// <summary>
    /// Engines with another image store give the same image another id, but a compromised node could send anything.
    /// </summary>
    [Fact]
    public async Task An_image_with_another_id_runs_only_if_it_has_the_content_that_is_recorded()
    {
        _other.Engine.AddLocalImage(Image, new SimulatedImage());
        var sent = (await _other.Engine.Images.FindAsync(Image, Ct))!;
        _worker.ImageStreams = _ =>
            Task.FromResult(Serve((stream, _) => _other.Node.Images.Transfers.SendAsync(Image, stream, Ct)));
        const string requested = "sha256:1111111111111111111111111111111111111111111111111111111111111111";

        var rejected = await Assert.ThrowsAsync<EngineException>(() =>
            _worker.Node.Images.EnsureAsync(requested, new ContainerSpec("other:1"), _ => { }, Ct, content: "other")
        );
        var same = await _worker.Node.Images.EnsureAsync(
            requested,
            new ContainerSpec("other:1"),
            _ => { },
            Ct,
            sent.ComputeContentId()
        );

        Assert.Contains("has different content", rejected.Message, StringComparison.Ordinal);
        Assert.Equal(sent.ComputeContentId(), same.ComputeContentId());
    }

    public async ValueTask DisposeAsync()
    {
        await _worker.DisposeAsync();
        await _other.DisposeAsync();
    }

    /// <returns>The bytes that were sent.</returns>
    private async Task<long> PushAsync(ImageParts image, NodeCommand.ReceiveImage command)
    {
        var (client, node) = DuplexStream.CreatePair();
        var receiving = _worker.Node.Images.Transfers.ReceiveAsync(command, node, Ct);
        var sender = new ImageSender(client);
        await sender.SendAsync(image.ToOffer(), _ => Task.FromResult(image), Ct);
        Assert.Null((await client.ReadMessageAsync<ImageTransferResult>(Ct)).Problem);
        await receiving;
        return sender.SentBytes;
    }

    /// <returns>Returns the worker's end of a stream, and serves the other end with the callback.</returns>
    private Stream Serve(Func<Stream, ImageTransferRequest, Task> answer)
    {
        var (worker, manager) = DuplexStream.CreatePair();
        _ = AnswerAsync();
        return worker;

        async Task AnswerAsync()
        {
            await using var closing = manager;
            var request = await manager.ReadMessageAsync<ImageTransferRequest>(Ct);
            lock (_requests)
                _requests.Add(request);
            await answer(manager, request);
        }
    }
}
