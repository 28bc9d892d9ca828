using Gantry.Model.Ids;
using Gantry.Model.Images;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Wire;
using Gantry.Wire.Images;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Docker;

/// <summary>Sends images of this node's engine to others, and receives images from them.</summary>
/// <param name="open">Opens a stream to the manager that begins with an <see cref="ImageTransferRequest"/>.</param>
/// <param name="folder">A folder on a disk, for the layers that are being transferred.</param>
internal sealed class ImageTransferClient(
    IEngine engine,
    NodeImageCatalog catalog,
    Func<CancellationToken, Task<Stream>> open,
    string folder,
    TimeProvider time
)
{
    private readonly Dictionary<string, Task> _receiving = [];
    private readonly SavedImages _saved = new(engine, folder);

    public NodeImageCatalog Catalog => catalog;

    /// <summary>Gets an image from another node, from the next one if that fails, or from the cluster's registry.</summary>
    /// <param name="isOnlyIfLocal">Whether to fetch the image only if it comes from no registry.</param>
    /// <returns>Null when the image is here; otherwise why no other node will send it.</returns>
    /// <exception cref="WorkerConnectionException">The manager or the nodes with the image cannot send it now.</exception>
    public async Task<string?> FetchAsync(
        ImagePullRequest request,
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
                new ImageTransferRequest(request.Image) { IsOnlyIfLocal = isOnlyIfLocal, Failed = failed },
                ct
            );
            var offer = await stream.ReadMessageAsync<ImageOffer>(ct);
            if (offer.IsTemporary)
                throw new WorkerConnectionException($"Waiting for image {request.Container.Image}: {offer.Problem}.");
            if (offer.Problem is { } problem)
                return problem;
            try
            {
                return await AcceptAsync(request, stream, offer, progress, ct);
            }
            catch (Exception ex)
                when (ex is WorkerConnectionException or InvalidDataException
                    && offer.From is { } source
                    && !failed.Contains(source)
                )
            {
                failed.Add(source);
            }
            catch (Exception ex) when (ex is InvalidDataException or IOException)
            {
                throw EngineException.CreateRefused(
                    null,
                    new("receive the image", request.Container.Image),
                    ex.Message
                );
            }
        }
    }

    /// <summary>Sends an image: the offer first, and what the receiver lacks when it is accepted.</summary>
    public async Task SendAsync(string image, Stream stream, CancellationToken ct)
    {
        ImageDetails details;
        try
        {
            details = await catalog.FindAsync(image, owner: null, ct) ?? await engine.Images.InspectAsync(image, ct);
        }
        catch (EngineException ex)
        {
            await stream.WriteMessageAsync(ImageOffer.FromProblem(ex.Message), ct);
            return;
        }

        var offer = new ImageOffer(details.ComputeContentId(), details.Size, details.Layers)
        {
            Tags = details.RepoTags,
            IsPulled = catalog.Describe(details).IsFromRegistry(),
        };
        SavedImages.Lease? saved = null;
        try
        {
            await new ImageSender(stream).SendAsync(
                offer,
                token => (saved = _saved.Open(details.Id)).Image.WaitAsync(token),
                ct
            );
        }
        finally
        {
            if (saved is not null)
                await saved.DisposeAsync();
        }
    }

    /// <summary>Receives an image that a client sends to this node. It gets its name even if another image has that.</summary>
    public async Task ReceiveAsync(NodeCommand.ReceiveImage command, Stream stream, CancellationToken ct)
    {
        ImageTransferResult result;
        try
        {
            var offer = await stream.ReadMessageAsync<ImageOffer>(ct);
            var before = await engine.Images.ListAsync(EngineObjectFilter.None, ct);
            var incoming = new IncomingImageStream(stream, command.Name ?? offer.Id, static _ => { }, time);
            var (image, _) = await ReceiveOnceAsync(incoming, offer, command, needsConfig: false, ct);
            var id = image.ComputeContentId();
            await NameAsync(image, command.Name, ct);
            await RecordAsync(image, ImageOrigin.Sent, command.Owner is null ? null : id, command.Owner, before, ct);
            result = new ImageTransferResult(id);
        }
        catch (Exception ex) when (ex is EngineException or InvalidDataException or IOException)
        {
            result = new ImageTransferResult("", ex.Message);
        }

        await stream.WriteMessageAsync(result, ct);
    }

    /// <inheritdoc cref="FetchAsync" path="/returns"/>
    private async Task<string?> AcceptAsync(
        ImagePullRequest request,
        Stream stream,
        ImageOffer offer,
        Action<string> progress,
        CancellationToken ct
    )
    {
        var name = request.Container.Image;
        var source = offer.IsFromRegistry ? "the cluster's registry" : "another node";
        var incoming = new IncomingImageStream(
            stream,
            name,
            mebibytes => progress($"Pulling image {name} from {source}: {mebibytes} MiB received."),
            time
        );
        var before = await engine.Images.ListAsync(EngineObjectFilter.None, ct);
        var id = ImageReferenceParser.GetIdOrDigest(request.Image);

        // Only its configuration can prove an ID of the classic image store, so that is sent even if the image is here.
        var needsConfig = !IsWanted(request, offer, offer.Id);
        var (image, configDigest) = await ReceiveOnceAsync(incoming, offer, new(name, request.Owner), needsConfig, ct);
        if (id != configDigest && !IsWanted(request, offer, image.ComputeContentId()))
        {
            await RecordAsync(image, ImageOrigin.Sent, id: null, owner: null, before, ct);
            return $"the image that {source} sent has different content";
        }

        if (await GetsNameAsync(request, offer, ct))
            await NameAsync(image, name, ct);
        await RecordAsync(image, offer.IsPulled ? ImageOrigin.Pulled : ImageOrigin.Sent, id, request.Owner, before, ct);
        return null;
    }

    // The sender may be compromised: only the image that was asked for, or one with the content that the cluster has on
    // record, may run. The registry answers for its other IDs.
    private static bool IsWanted(ImagePullRequest request, ImageOffer offer, string contentId) =>
        ImageReferenceParser.GetIdOrDigest(request.Image) is not { } id
        || id == contentId
        || request.Content == contentId
        || (offer.IsFromRegistry && offer.Id != id);

    private async Task<bool> GetsNameAsync(ImagePullRequest request, ImageOffer offer, CancellationToken ct)
    {
        // Any deployer can write a name beside the ID of an image of their own.
        var name = request.Container.Image;
        if (ImageReferenceParser.IsId(request.Image) && !offer.Tags.Contains(ImageReferenceParser.ToFamiliarName(name)))
            return false;
        return (offer.IsFromRegistry && ClusterRegistry.Contains(name))
            || await engine.Images.FindAsync(name, ct) is null;
    }

    private async Task NameAsync(ImageDetails image, string? name, CancellationToken ct)
    {
        if (name is not null && ImageReferenceParser.GetIdOrDigest(name) is null && !KeptImageName.Is(name))
            await engine.Images.TagAsync(image.Id, name, ct);
    }

    /// <param name="id">The ID under which the image is kept; null for none.</param>
    private async Task RecordAsync(
        ImageDetails image,
        ImageOrigin origin,
        string? id,
        ImageOwner? owner,
        IReadOnlyList<ImageSummary> before,
        CancellationToken ct
    )
    {
        image = await engine.Images.InspectAsync(image.Id, ct);
        catalog.RecordArrival(image, origin, before);
        if (id is not null)
            await catalog.KeepAsync(image, KeptImageName.Format(owner, id), ct);
    }

    // One task may need an image by its name and another by its ID: the second waits, and then the image is here.
    private async Task<ReceivedImage> ReceiveOnceAsync(
        Stream stream,
        ImageOffer offer,
        NodeCommand.ReceiveImage target,
        bool needsConfig,
        CancellationToken ct
    )
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        while (BeginOrFind(offer.Id, done.Task) is { } other)
            await other.WaitAsync(ct);
        try
        {
            var candidates = (await catalog.ListAsync(ct)).FindAll(image =>
                !target.IsConfined || image.RepoTags.Any(target.IsOfStack)
            );
            if (needsConfig || candidates.Find(image => image.ComputeContentId() == offer.Id) is not { } known)
                return await LoadAsync(stream, offer, target, candidates, ct);
            await stream.WriteMessageAsync(new ImageOfferResponse(IsKnown: true), ct);
            return new ReceivedImage(known, ConfigDigest: null);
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

    private async Task<ReceivedImage> LoadAsync(
        Stream stream,
        ImageOffer offer,
        NodeCommand.ReceiveImage target,
        List<ImageDetails> candidates,
        CancellationToken ct
    )
    {
        var hasContainerdStore = EngineHostSettings.HasContainerdStore(await engine.GetInfoAsync(ct));
        await using var reusable = new EngineReusableLayers(
            _saved,
            offer.Layers,
            candidates,
            target.IsEarlierVersion,
            hasContainerdStore
        );
        using var receiver = new ImageReceiver(stream, reusable, folder);
        var parts = await receiver.ReceiveAsync(ct);
        var id = await engine.Images.LoadAsync((archive, token) => ImageArchive.WriteAsync(parts, archive, token), ct);
        return new ReceivedImage(await engine.Images.InspectAsync(id, ct), parts.ConfigDigest);
    }

    /// <param name="ConfigDigest">Its ID in the classic image store; null if nothing was sent.</param>
    private sealed record ReceivedImage(ImageDetails Image, string? ConfigDigest);
}
