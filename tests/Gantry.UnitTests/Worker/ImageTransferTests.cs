using System.Formats.Tar;
using System.IO.Pipelines;
using Gantry.Host.Streams;
using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Testing.Engine;
using Gantry.Wire;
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
        var bothAsked = new TaskCompletionSource();
        _worker.ImageStreams = _ =>
            Task.FromResult(
                Serve(
                    async (stream, _) =>
                    {
                        if (Interlocked.Increment(ref requested) == 2)
                            bothAsked.SetResult();
                        await ImageArchiveSender.SendAsync(
                            stream,
                            new ImageOffer(details.Id, details.Size, []),
                            SaveAsync,
                            Ct
                        );
                    }
                )
            );

        await Task.WhenAll(
            _worker.Node.Images.EnsureAsync(Image, new ContainerSpec(Image), _ => { }, Ct),
            _worker.Node.Images.EnsureAsync(details.Id, new ContainerSpec(Image), _ => { }, Ct)
        );

        Assert.Equal((2, 1), (requested, sent));

        async Task<Stream> SaveAsync(CancellationToken ct)
        {
            Interlocked.Increment(ref sent);
            await bothAsked.Task;
            return await _other.Engine.Images.SaveAsync(details.Id, ct);
        }
    }

    [Fact]
    public async Task An_image_that_a_client_sends_is_collected_like_a_pulled_one()
    {
        _other.Engine.AddLocalImage(Image, new SimulatedImage());
        var (client, node) = DuplexStream.CreatePair();
        var receiving = _worker.Node.Images.ReceiveAsync(Image, node, Ct);

        await _other.Node.Images.Transfers.SendAsync(Image, client, Ct);
        var result = await client.ReadMessageAsync<ImageTransferResult>(Ct);
        await receiving;

        Assert.True(_worker.Pulled.Has(result.Id));
    }

    [Fact]
    public async Task An_image_transfer_starts_before_the_engine_finishes_saving_it()
    {
        var (sender, receiver) = DuplexStream.CreatePair();
        var archive = new Pipe();
        var sending = ImageArchiveSender.SendAsync(
            sender,
            new ImageOffer("sha256:1", 100, []),
            _ => Task.FromResult(archive.Reader.AsStream()),
            Ct
        );
        await receiver.ReadMessageAsync<ImageOffer>(Ct);
        await receiver.WriteMessageAsync(new ImageOfferResponse(0), Ct);

        await archive.Writer.WriteAsync(new byte[10], Ct);
        var first = new byte[10];
        await new ChunkedStreamReader(receiver).ReadExactlyAsync(first, Ct);

        Assert.False(sending.IsCompleted);
        await archive.Writer.CompleteAsync();
        await sending;
    }

    [Fact]
    public async Task Concurrent_transfers_of_an_image_share_one_engine_save()
    {
        var saved = new List<Pipe>();
        var archives = new SharedImageArchives(
            (_, _) =>
            {
                saved.Add(new Pipe());
                return Task.FromResult(saved[^1].Reader.AsStream());
            },
            Path.GetTempPath()
        );
        await using (
            Stream one = archives.Open(Image),
                other = archives.Open(Image)
        )
        {
            var first = one.ReadAtLeastAsync(new byte[3], 3, cancellationToken: Ct);
            await WorkerNode.WaitUntilAsync(() => saved.Count == 1);
            await saved[0].Writer.WriteAsync("abc"u8.ToArray(), Ct);
            Assert.Equal(3, await first);
            await saved[0].Writer.WriteAsync("def"u8.ToArray(), Ct);
            await saved[0].Writer.CompleteAsync();

            Assert.Equal("def", await new StreamReader(one).ReadToEndAsync(Ct));
            Assert.Equal("abcdef", await new StreamReader(other).ReadToEndAsync(Ct));
            Assert.Single(saved);
        }

        await using var later = archives.Open(Image);
        await WorkerNode.WaitUntilAsync(() => saved.Count == 2);
    }

    [Fact]
    public async Task An_image_that_the_engine_could_not_save_is_saved_again_for_the_next_node()
    {
        var saves = 0;
        var archives = new SharedImageArchives(
            (_, _) =>
                ++saves == 1
                    ? throw new IOException("The disk is full.")
                    : Task.FromResult<Stream>(new MemoryStream("abc"u8.ToArray())),
            Path.GetTempPath()
        );

        await using var first = archives.Open(Image);
        await Assert.ThrowsAsync<IOException>(() => first.ReadAsync(new byte[1], Ct).AsTask());
        await using var second = archives.Open(Image);

        Assert.Equal("abc", await new StreamReader(second).ReadToEndAsync(Ct));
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
            ImageContentHash.Compute(sent)
        );

        Assert.Contains("has different content", rejected.Message, StringComparison.Ordinal);
        Assert.Equal(ImageContentHash.Compute(sent), ImageContentHash.Compute(same));
    }

    [Fact]
    public async Task Layers_that_the_receiver_has_are_left_out_of_the_archive()
    {
        using var archive = new MemoryStream();
        await using (var writer = new TarWriter(archive, leaveOpen: true))
        {
            foreach (var name in (string[])["blobs/sha256/aa", "blobs/sha256/bb", "manifest.json"])
                await writer.WriteEntryAsync(
                    new PaxTarEntry(TarEntryType.RegularFile, name) { DataStream = new MemoryStream(new byte[700]) },
                    Ct
                );
        }

        archive.Position = 0;
        using var sent = new MemoryStream();
        await ImageArchiveSender.CopyAsync(archive, sent, ["sha256:aa"], Ct);

        sent.Position = 0;
        var left = new List<string>();
        await using var reader = new TarReader(sent);
        while (await reader.GetNextEntryAsync(cancellationToken: Ct) is { } entry)
            left.Add($"{entry.Name} {entry.Length}");
        Assert.Equal(["blobs/sha256/bb 700", "manifest.json 700"], left);
    }

    public async ValueTask DisposeAsync()
    {
        await _worker.DisposeAsync();
        await _other.DisposeAsync();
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
