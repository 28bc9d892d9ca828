using System.Formats.Tar;
using System.Text.Json;
using Gantry.Manager.State;
using Gantry.Model.Images;
using Gantry.Wire;

namespace Gantry.Manager.BlobStorage;

/// <summary>
/// One image of the cluster's registry as an archive for <c>docker load</c>, so that a node receives it like an image
/// from another node. Layers stay compressed. source: moby image/tarexport/load.go
/// </summary>
internal sealed class RegistryImageArchive
{
    private const int MaxConfigBytes = 16 << 20;

    /// <summary>How long a new leader may take to get missing blobs from the other managers.</summary>
    private static readonly TimeSpan RepairTimeout = TimeSpan.FromSeconds(20);

    private readonly BlobStore _blobs;
    private readonly RegistryManifest _image;

    private RegistryImageArchive(BlobStore blobs, RegistryManifest image, ImageOffer offer) =>
        (_blobs, _image, Offer) = (blobs, image, offer);

    public ImageOffer Offer { get; }

    public bool HasZstdLayers => _image.Layers.Any(layer => layer.MediaType.EndsWith("zstd", StringComparison.Ordinal));

    /// <param name="manifest">An image, or an index from which the image for <paramref name="platform"/> is chosen.</param>
    /// <exception cref="RegistryException">There is no such image, or a blob of it is missing.</exception>
    public static async Task<RegistryImageArchive> OpenAsync(
        Snapshot state,
        BlobStore blobs,
        RegistryManifest manifest,
        ImagePlatform platform,
        TimeProvider time,
        CancellationToken ct
    )
    {
        var image = SelectImage(state, manifest, platform);
        var isIntact = true;
        foreach (var blob in image.GetBlobs())
            isIntact &= await blobs.VerifyAsync(blob.Digest, ct);
        if (!isIntact && state.GetMembers().Count > 1)
            await WaitForBlobsAsync(blobs, image, time, ct);
        foreach (var blob in image.GetBlobs())
            await blobs.OpenRead(blob.Digest).DisposeAsync();
        if (
            image.Config is not { Size: <= MaxConfigBytes } config
            || FindLayers(await blobs.ReadAllAsync(config.Digest, ct)) is not { } layers
            || layers.Count != image.Layers.Count
        )
            throw new RegistryException(404, RegistryErrorCode.ManifestInvalid, "It is not a container image.");
        var offer = new ImageOffer(config.Digest, image.Layers.Sum(layer => layer.Size), layers)
        {
            Tags = [.. manifest.GetNames()],
            IsFromRegistry = true,
        };
        return new RegistryImageArchive(blobs, image, offer);
    }

    /// <summary>Writes the layout of Docker Engine 25, which both of its image stores and older engines read.</summary>
    /// <param name="knownLayers">How many of the first layers are left out, because the receiver has them.</param>
    public async Task WriteAsync(Stream target, int knownLayers, CancellationToken ct)
    {
        var writer = new TarWriter(target, TarEntryFormat.Gnu, leaveOpen: true);
        ArchivedImage[] images = [new(GetPath(Offer.Id), [.. _image.Layers.Select(layer => GetPath(layer.Digest))])];
        var index = new ManifestDocument(2) { MediaType = ManifestDocument.OciIndex, Manifests = [_image.Descriptor] };
        await AddAsync("oci-layout", new MemoryStream([.. """{"imageLayoutVersion":"1.0.0"}"""u8]));
        await AddAsync("index.json", new MemoryStream(index.ToBytes()));
        await AddAsync(
            "manifest.json",
            new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(images, OciJsonContext.Default.ArchivedImageArray))
        );
        var sent = _image with { Layers = [.. _image.Layers.Skip(knownLayers)] };
        foreach (var digest in sent.GetBlobs().Select(blob => blob.Digest).Distinct())
            await AddAsync(GetPath(digest), _blobs.OpenRead(digest));

        // This writes the end of the archive, which an archive that has failed must not get.
        await writer.DisposeAsync();

        async Task AddAsync(string name, Stream content)
        {
            await using (content)
                await writer.WriteEntryAsync(
                    new GnuTarEntry(TarEntryType.RegularFile, name) { DataStream = content },
                    ct
                );
        }
    }

    /// <summary>Returns the path of a blob in an archive.</summary>
    public static string GetPath(string digest) => $"blobs/{digest.Replace(':', '/')}";

    private static RegistryManifest SelectImage(Snapshot state, RegistryManifest manifest, ImagePlatform platform)
    {
        if (manifest.Config is not null)
            return manifest;
        var listed = state.Expand(manifest).SelectMany(index => index.Manifests).ToList();
        return
            listed.Find(child => child.Platform == platform) is { } match
            && state.FindManifest(manifest.Repository, match.Digest) is { } image
            ? image
            : throw new RegistryException(
                404,
                RegistryErrorCode.ManifestUnknown,
                $"It has no image for {platform}, only for: {string.Join(", ", listed.Select(child => child.Platform).OfType<ImagePlatform>().Distinct())}."
            );
    }

    private static async Task WaitForBlobsAsync(
        BlobStore blobs,
        RegistryManifest image,
        TimeProvider time,
        CancellationToken ct
    )
    {
        using var timeoutCts = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var timeout = Task.Delay(RepairTimeout, time, timeoutCts.Token);
        while (
            blobs.Changed.Next is var changed
            && !timeout.IsCompleted
            && image.GetBlobs().Any(blob => blobs.FindSize(blob.Digest) is null)
        )
            await Task.WhenAny(changed, timeout);
        await timeoutCts.CancelAsync();
    }

    private static IReadOnlyList<string>? FindLayers(byte[] config)
    {
        try
        {
            return JsonSerializer.Deserialize(config, OciJsonContext.Default.ImageConfigDocument)?.Rootfs.DiffIds;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
