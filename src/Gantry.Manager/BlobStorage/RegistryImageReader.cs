using Gantry.Model.Images;
using Gantry.Orchestration.Queries;
using Gantry.Store;
using Gantry.Wire.Images;

namespace Gantry.Manager.BlobStorage;

/// <summary>Opens an image of the cluster's registry, so that it can be sent like one of a node.</summary>
internal static class RegistryImageReader
{
    /// <summary>How long a new leader may take to get missing blobs from the other managers.</summary>
    private static readonly TimeSpan RepairTimeout = TimeSpan.FromSeconds(20);

    /// <param name="manifest">An image, or an index from which the image for <paramref name="platform"/> is chosen.</param>
    /// <exception cref="RegistryException">There is no such image, or a blob of it is missing.</exception>
    public static async Task<ImageParts> OpenAsync(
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
        return await ReadAsync(blobs, image, ct);
    }

    /// <summary>Like <see cref="OpenAsync"/>, without verifying the blobs.</summary>
    public static async Task<ImageParts> ReadAsync(BlobStore blobs, RegistryManifest manifest, CancellationToken ct)
    {
        var image = manifest.Config is { Size: <= ImageParts.MaxConfigBytes } config
            ? TryParse(await blobs.ReadAllAsync(config.Digest, ct))
            : null;
        if (image?.DiffIds.Count != manifest.Layers.Count)
            throw new RegistryException(404, RegistryErrorCode.ManifestInvalid, "It is not a container image.");
        foreach (var (diffId, blob) in image.DiffIds.Zip(manifest.Layers))
            image.Add(ImageLayer.FromBlob(diffId, blob.Digest, () => blobs.OpenRead(blob.Digest)));
        return image;
    }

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

    private static ImageParts? TryParse(byte[] config)
    {
        try
        {
            return new ImageParts(config);
        }
        catch (InvalidDataException)
        {
            return null;
        }
    }
}
