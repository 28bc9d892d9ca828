using System.Formats.Tar;
using System.Text.Json;
using Gantry.Manager.BlobStorage;
using Gantry.Manager.State;
using Gantry.Model.Events;
using Gantry.Model.Images;
using Gantry.Wire;

namespace Gantry.Manager.Features.Images;

/// <summary>Receives an image that a client sends as an archive of <c>docker save</c>, into the cluster's registry.</summary>
internal sealed class ImageArchiveImporter(
    StateStore store,
    BlobStore blobs,
    PushLeases leases,
    PushManifestOperation push
)
{
    private const string LayerType = "application/vnd.oci.image.layer.v1.tar";

    /// <summary>An index, the index of a platform with its attestations, and a manifest.</summary>
    private const int MaxIndexDepth = 3;

    private const int MaxIndexEntries = 32;

    /// <summary>Answers the client's <see cref="ImageOffer"/> as a worker would.</summary>
    /// <param name="tag">Set only if the offer has a tag: a deploy pins the image by its ID, and moves no tag.</param>
    public async Task<ImageTransferResult> ReceiveAsync(
        Stream client,
        ImageOffer offer,
        string repository,
        string? tag,
        Actor actor,
        CancellationToken ct
    )
    {
        var files = new Dictionary<string, string>();
        var archive = new ChunkedStreamReader(client);
        try
        {
            var image = await ReadImageAsync(client, archive, repository, offer, files, ct);
            var manifest = await push.RunAsync(
                repository,
                offer.Tags.Count > 0 ? tag : null,
                image,
                contentType: null,
                actor,
                ct
            );
            if (await DescribesAsync(offer.Id, manifest.Config!.Digest, files, MaxIndexDepth, ct))
                await store.UpdateAsync(tx => AddContainerdId(tx, manifest, offer.Id), ct);
            return new ImageTransferResult(manifest.Config.Digest);
        }
        catch (Exception ex)
            when (ex is RegistryException or InvalidDataException or JsonException or EndOfStreamException)
        {
            // The client reads the result only after it has sent everything.
            await archive.CopyToAsync(Stream.Null, ct);
            return new ImageTransferResult(
                "",
                ex is RegistryException ? ex.Message : $"It is not an archive of 'docker save': {ex.Message}"
            );
        }
        finally
        {
            leases.Release(repository, files.Values);
            leases.Collect(files.Values);
        }
    }

    /// <summary>
    /// Whether the archive has a manifest or an index with this digest that leads to the image's configuration. In Docker's
    /// containerd image store, that digest is the image's ID. The sender's word is not enough: nodes trust the registry.
    /// </summary>
    private async Task<bool> DescribesAsync(
        string digest,
        string config,
        Dictionary<string, string> files,
        int depth,
        CancellationToken ct
    )
    {
        if (depth == 0 || !files.ContainsValue(digest) || await TryReadManifestAsync(digest, ct) is not { } document)
            return false;
        foreach (var child in (document.Manifests ?? []).OfType<ContentDescriptor>().Take(MaxIndexEntries))
        {
            if (await DescribesAsync(child.Digest, config, files, depth - 1, ct))
                return true;
        }

        return document.Config?.Digest == config;
    }

    private async Task<ManifestDocument?> TryReadManifestAsync(string digest, CancellationToken ct)
    {
        if (blobs.FindSize(digest) is not <= ManifestDocument.MaxBytes)
            return null;
        try
        {
            return JsonSerializer.Deserialize(
                await blobs.ReadAllAsync(digest, ct),
                OciJsonContext.Default.ManifestDocument
            );
        }
        catch (JsonException)
        {
            // In the classic store, the ID is the digest of the configuration itself.
            return null;
        }
    }

    private static void AddContainerdId(Transaction tx, RegistryManifest pushed, string id)
    {
        if (
            tx.State.FindManifest(pushed.Repository, pushed.Descriptor.Digest) is { } stored
            && !stored.GetImageIds().Contains(id)
        )
            tx.Put(stored with { ContainerdIds = [.. stored.ContainerdIds ?? [], id] });
    }

    /// <param name="files">Receives the digest of each stored file, by its path in the archive.</param>
    /// <returns>The JSON of the image's manifest.</returns>
    private async Task<byte[]> ReadImageAsync(
        Stream client,
        Stream archive,
        string repository,
        ImageOffer offer,
        Dictionary<string, string> files,
        CancellationToken ct
    )
    {
        leases.BeginUpload(repository);
        try
        {
            var known = offer
                .Layers.TakeWhile(layer =>
                    ClusterRegistry.IsDigest(layer) && leases.TryHold(repository, layer) is not null
                )
                .ToList();
            known.ForEach(layer => files[RegistryImageArchive.GetPath(layer)] = layer);
            await client.WriteMessageAsync(new ImageOfferResponse(known.Count), ct);
            var image = await StoreFilesAsync(archive, repository, files, ct);
            await archive.CopyToAsync(Stream.Null, ct);
            return new ManifestDocument(2)
            {
                MediaType = ManifestDocument.OciManifest,
                Config = Describe(files, image.Config) with { MediaType = ManifestDocument.OciConfig },
                Layers = [.. (image.Layers ?? []).Select(path => Describe(files, path))],
            }.ToBytes();
        }
        finally
        {
            leases.EndUpload(repository);
        }
    }

    private async Task<ArchivedImage> StoreFilesAsync(
        Stream archive,
        string repository,
        Dictionary<string, string> files,
        CancellationToken ct
    )
    {
        ArchivedImage[]? images = null;
        var links = new Dictionary<string, string>();
        await using var reader = new TarReader(archive, leaveOpen: true);
        while (await reader.GetNextEntryAsync(copyData: false, ct) is { } entry)
        {
            // Engines before 25 write a layer that an image has twice as a link.
            if (entry.EntryType is TarEntryType.SymbolicLink)
                links[entry.Name] = entry.LinkName.Replace("../", "", StringComparison.Ordinal);
            else if (entry is { Name: "manifest.json", Length: <= ManifestDocument.MaxBytes, DataStream: { } json })
                images = await JsonSerializer.DeserializeAsync(json, OciJsonContext.Default.ArchivedImageArray, ct);
            else if (entry.DataStream is { } content)
                files[entry.Name] = await StoreAsync(repository, content, ct);
        }

        foreach (var (path, target) in links.Where(link => files.ContainsKey(link.Value)))
            files[path] = files[target];
        return images is [{ } image, ..] ? image : throw new InvalidDataException("Its manifest.json lists no image.");
    }

    private async Task<string> StoreAsync(string repository, Stream content, CancellationToken ct)
    {
        using var writer = blobs.CreateWriter();
        await writer.AppendAsync(content, store.Current.Settings.RegistryMaxBytes, ct);
        await leases.CommitAsync(repository, writer, writer.Digest);
        return writer.Digest;
    }

    private ContentDescriptor Describe(Dictionary<string, string> files, string? path)
    {
        if (path is null || !files.TryGetValue(path, out var digest))
            throw new InvalidDataException("It lacks a file that its manifest.json lists.");
        using var file = blobs.OpenRead(digest);
        var magic = new byte[4];
        var mediaType = magic[..file.Read(magic)] switch
        {
            [0x1f, 0x8b, ..] => $"{LayerType}+gzip",
            [0x28, 0xb5, 0x2f, 0xfd] => $"{LayerType}+zstd",
            _ => LayerType,
        };
        return new ContentDescriptor(mediaType, digest, file.Length);
    }
}
