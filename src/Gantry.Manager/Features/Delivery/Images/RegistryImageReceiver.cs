using Gantry.Manager.BlobStorage;
using Gantry.Model.Events;
using Gantry.Model.Images;
using Gantry.Model.Nodes;
using Gantry.Store;
using Gantry.Wire;
using Gantry.Wire.Images;

namespace Gantry.Manager.Features.Delivery.Images;

/// <summary>Receives an image from a client or a node into the cluster's registry.</summary>
internal sealed class RegistryImageReceiver(
    StateStore store,
    BlobStore blobs,
    PushLeases leases,
    PushManifestOperation push,
    TimeProvider time
)
{
    /// <summary>Answers an <see cref="ImageOffer"/> as a worker would.</summary>
    /// <param name="tag">Null moves no tag.</param>
    /// <exception cref="WorkerConnectionException">The sender stopped before the end.</exception>
    public async Task<ImageTransferResult> ReceiveAsync(
        Stream sender,
        string repository,
        string? tag,
        Actor actor,
        CancellationToken ct
    )
    {
        List<string> held = [];

        // Only a push moves a tag. A deploy and the cluster's backup name the image by its ID.
        var budget = tag is null ? DiskBudget.Deploy : DiskBudget.Background;
        leases.BeginUpload(repository);
        try
        {
            var incoming = new IncomingImageStream(sender, repository, static _ => { }, time);
            var reusable = new RepositoryLayers(store, blobs, leases, repository, held);
            using var receiver = new ImageReceiver(incoming, reusable, blobs.CreateDraftFolder());
            var image = await receiver.ReceiveAsync(ct);
            foreach (var open in image.Layers.Select(layer => layer.Open).Append(() => new MemoryStream(image.Config)))
            {
                if (open is not null)
                    held.Add(await StoreAsync(repository, open(), budget, ct));
            }

            var manifest = await push.RunAsync(repository, tag, image.CreateManifest(), contentType: null, actor, ct);
            await store.UpdateAsync(tx => SetContentId(tx, manifest, image.ContentId), ct);
            if (tag is not null)
                held.Add(manifest.Descriptor.Digest);
            return new ImageTransferResult(image.ContentId);
        }
        catch (Exception ex) when (ex is RegistryException or InvalidDataException or IOException)
        {
            return new ImageTransferResult("", ex.Message);
        }
        finally
        {
            leases.EndUpload(repository);
            leases.Release(repository, held);
            leases.Collect(held);
        }
    }

    private static void SetContentId(Transaction tx, RegistryManifest pushed, string id)
    {
        if (tx.State.FindManifest(pushed.Repository, pushed.Descriptor.Digest) is { ContentId: null } stored)
            tx.Put(stored with { ContentId = id });
    }

    private async Task<string> StoreAsync(string repository, Stream content, DiskBudget budget, CancellationToken ct)
    {
        await using var closing = content;
        using var writer = blobs.CreateWriter(budget);
        await writer.AppendAsync(content, store.Current.Settings.RegistryMaxBytes, ct);
        await leases.CommitAsync(repository, writer, writer.Digest);
        return writer.Digest;
    }

    /// <summary>A sender learns only of the repository that it may write to.</summary>
    /// <param name="held">Receives the blobs that are kept for the new image.</param>
    private sealed class RepositoryLayers(
        StateStore store,
        BlobStore blobs,
        PushLeases leases,
        string repository,
        List<string> held
    ) : IReusableLayers
    {
        public async Task<IReadOnlyList<ImageLayer>> ListKnownAsync(ImageParts image, CancellationToken ct)
        {
            List<ImageLayer> known = [];
            foreach (var diffId in image.DiffIds.Distinct())
            {
                if (leases.TryHold(repository, diffId) is not { } bytes)
                    continue;
                held.Add(diffId);
                if (await blobs.VerifyAsync(diffId, ct))
                    known.Add(ImageLayer.CreateUncompressed(diffId, bytes, open: null));
            }

            return known;
        }

        public async Task<IReadOnlyCollection<ImageLayer>> ListPreviousAsync(CancellationToken ct)
        {
            var images = store.Current.GetManifests(repository).Where(manifest => manifest.Config is not null);
            try
            {
                return images.MaxBy(manifest => manifest.PushedAt) is { } previous
                    ? (await RegistryImageReader.ReadAsync(blobs, previous, ct)).Layers
                    : [];
            }
            catch (RegistryException)
            {
                // It is another kind of artifact, or its layers were lost with a manager.
                return [];
            }
        }
    }
}
