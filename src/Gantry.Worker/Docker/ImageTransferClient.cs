using System.Collections.Concurrent;
using Gantry.Model.Ids;
using Gantry.Model.Images;
using Gantry.Model.Services;
using Gantry.Wire;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Docker;

/// <summary>Sends images of this node's engine to others, and receives images from them.</summary>
/// <param name="open">Opens a stream to the manager that begins with an <see cref="ImageTransferRequest"/>.</param>
/// <param name="folder">
/// A folder on disk, because an archive is as large as its image, and the folder for temporary files is often in
/// memory.
/// </param>
internal sealed class ImageTransferClient(
    IEngine engine,
    Func<CancellationToken, Task<Stream>> open,
    string folder,
    TimeProvider time
)
{
    /// <summary>Without any data for this long, the transfer is given up and continued from another node.</summary>
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(30);

    // Layers never change, and asking for all images takes an engine call each.
    private readonly ConcurrentDictionary<string, IReadOnlyList<string>> _layers = new();

    private readonly Dictionary<string, Task> _receiving = [];
    private readonly SharedImageArchives _archives = new(engine.Images.SaveAsync, folder);

    /// <summary>Gets an image from another node, from the next one if that fails, or from the cluster's registry.</summary>
    /// <param name="image">The image reference or ID.</param>
    /// <param name="name">
    /// The tag to give the image on this node, unless another image has it. An image requested by ID is tagged only if
    /// it has this tag on the source node.
    /// </param>
    /// <param name="isOnlyIfLocal">Whether to fetch the image only if it comes from no registry.</param>
    /// <exception cref="WorkerConnectionException">The manager or the nodes with the image cannot send it now.</exception>
    public async Task<ImageFetchResult> FetchAsync(
        string image,
        string name,
        bool isOnlyIfLocal,
        Action<string> progress,
        CancellationToken ct
    )
    {
        var failed = new List<NodeId>();
        while (true)
        {
            await using var stream = await open(ct);
            await stream.WriteMessageAsync(
                new ImageTransferRequest(image) { IsOnlyIfLocal = isOnlyIfLocal, Failed = failed },
                ct
            );
            var offer = await stream.ReadMessageAsync<ImageOffer>(ct);
            if (offer.IsTemporary)
                throw new WorkerConnectionException($"Waiting for image {name}: {offer.Problem}.");
            if (offer.Problem is { } problem)
                return new ImageFetchResult(null, problem);
            try
            {
                // Any deployer can write a name beside the id of an image of their own.
                var isNamed =
                    !ImageReferenceParser.IsId(image) || offer.Tags.Contains(ImageReferenceParser.ToFamiliarName(name));
                var takesName = offer.IsFromRegistry && ClusterRegistry.Contains(name);
                var id = await ReceiveAsync(stream, offer, isNamed ? name : null, takesName, progress, ct);
                return new ImageFetchResult(id, null, offer.IsFromRegistry);
            }
            catch (WorkerConnectionException) when (offer.From is { } source && !failed.Contains(source))
            {
                failed.Add(source);
            }
        }
    }

    /// <summary>Sends an image: the offer first, and the archive when it is accepted.</summary>
    public async Task SendAsync(string image, Stream stream, CancellationToken ct)
    {
        ImageDetails details;
        try
        {
            details = await engine.Images.InspectAsync(image, ct);
        }
        catch (EngineException ex)
        {
            await stream.WriteMessageAsync(ImageOffer.FromProblem(ex.Message), ct);
            return;
        }

        await ImageArchiveSender.SendAsync(
            stream,
            new ImageOffer(details.Id, details.Size, details.RootFS?.Layers ?? []) { Tags = details.RepoTags },
            token => Task.FromResult(_archives.Open(details.Id)),
            ct
        );
    }

    /// <summary>Receives the image of an offer.</summary>
    /// <param name="name">The name to give the image on this node. Null or an ID gives it no name.</param>
    /// <param name="takesName">Whether to assign the name even if another image has it.</param>
    /// <returns>The image's id here.</returns>
    /// <exception cref="WorkerConnectionException">The sender stopped before the end.</exception>
    /// <exception cref="EngineException">The engine does not accept the image.</exception>
    public async Task<string> ReceiveAsync(
        Stream stream,
        ImageOffer offer,
        string? name,
        bool takesName,
        Action<string> progress,
        CancellationToken ct
    )
    {
        var id = await ReceiveOnceAsync(stream, offer, name, progress, ct);
        if (
            name is null
            || ImageReferenceParser.IsId(name)
            || ImageReferenceParser.HasDigest(name)
            || (!takesName && await engine.Images.FindAsync(name, ct) is not null)
        )
            return id;
        var tagged = ImageReferenceParser.WithTag(name);
        var repository = ImageReferenceParser.GetRepository(tagged);
        await engine.Images.TagAsync(id, repository, tagged[(repository.Length + 1)..], ct);
        return id;
    }

    // One task may need an image by its name and another by its id: the second waits, and then the image is here.
    private async Task<string> ReceiveOnceAsync(
        Stream stream,
        ImageOffer offer,
        string? name,
        Action<string> progress,
        CancellationToken ct
    )
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        while (BeginOrFind(offer.Id, done.Task) is { } other)
            await other.WaitAsync(ct);
        try
        {
            if (await engine.Images.FindAsync(offer.Id, ct) is null)
                return await LoadAsync(stream, offer, name, progress, ct);
            await stream.WriteMessageAsync(new ImageOfferResponse(offer.Layers.Count) { IsKnown = true }, ct);
            return offer.Id;
        }
        finally
        {
            lock (_receiving)
                _receiving.Remove(offer.Id);
            done.SetResult();
        }
    }

    /// <returns>The transfer of this image that is in progress; null if this one may begin.</returns>
    private Task? BeginOrFind(string id, Task transfer)
    {
        lock (_receiving)
            return _receiving.TryAdd(id, transfer) ? null : _receiving[id];
    }

    private async Task<string> LoadAsync(
        Stream stream,
        ImageOffer offer,
        string? name,
        Action<string> progress,
        CancellationToken ct
    )
    {
        await stream.WriteMessageAsync(new ImageOfferResponse(await CountKnownLayersAsync(offer.Layers, ct)), ct);
        var archive = new IncomingImageArchive(
            new ChunkedStreamReader(stream),
            name ?? offer.Id,
            offer.Bytes,
            IdleTimeout,
            progress,
            time
        )
        {
            Source = offer.IsFromRegistry ? "the cluster's registry" : "another node",
        };
        try
        {
            return (await engine.Images.InspectAsync(await engine.Images.LoadAsync(archive, ct), ct)).Id;
        }
        catch (EngineException) when (archive.Failure is { } broken)
        {
            throw broken;
        }
    }

    /// <summary>
    /// Returns how many leading layers already exist in an image on this node. The engine can reuse a layer only on top
    /// of the same parent layers.
    /// </summary>
    private async Task<int> CountKnownLayersAsync(IReadOnlyList<string> desired, CancellationToken ct)
    {
        var max = 0;
        foreach (var image in await engine.Images.ListAsync(EngineObjectFilter.None, ct))
        {
            if (!_layers.TryGetValue(image.Id, out var layers))
                _layers[image.Id] = layers = (await engine.Images.FindAsync(image.Id, ct))?.RootFS?.Layers ?? [];
            max = Math.Max(max, layers.Zip(desired).TakeWhile(l => l.First == l.Second).Count());
        }

        return max;
    }
}

/// <summary>The result of fetching an image from another node.</summary>
/// <param name="Id">The image's id here; null when no node has it.</param>
/// <param name="Problem">The reason why the image was not fetched.</param>
/// <param name="IsFromRegistry">See <see cref="ImageOffer.IsFromRegistry"/>.</param>
internal sealed record ImageFetchResult(string? Id, string? Problem, bool IsFromRegistry = false);
