using System.Text.Json;
using Gantry.Model.Images;
using Gantry.Wire.Images;

namespace Gantry.Worker.Docker;

/// <summary>
/// Reads an image from the files of containerd's image store, which are named after their digests. An export would copy all
/// layers first, at a fraction of the disk's speed. source: containerd docs/content-flow.md
/// </summary>
internal sealed class ContainerdContentReader(IEngine engine)
{
    private const string Blobs = "io.containerd.content.v1.content/blobs";

    /// <param name="id">The engine's ID, which is the digest of a manifest or an index.</param>
    /// <returns>
    /// Null if only an export can tell: with the classic store, in a container that does not see the files, or if the engine
    /// has the image for several platforms.
    /// </returns>
    public async Task<ImageParts?> TryReadAsync(string id, CancellationToken ct)
    {
        var info = await engine.GetInfoAsync(ct);
        if (
            !EngineHostSettings.HasContainerdStore(info)
            || new EngineHostSettings().FindImageFolder(info) is not { } root
        )
            return null;

        // A containerd that the engine starts has its files below those of the engine.
        var folder = Path.Combine(root, root == info.DockerRootDir ? "containerd/daemon" : "", Blobs);
        try
        {
            return ListManifests(folder, id) is [var manifest] ? Read(folder, manifest) : null;
        }
        catch (Exception ex)
            when (ex is IOException or UnauthorizedAccessException or JsonException or InvalidDataException)
        {
            return null;
        }
    }

    private static List<ManifestDocument> ListManifests(string folder, string digest)
    {
        if (FindBlob(folder, digest) is not { Length: <= ManifestDocument.MaxBytes } file)
            return [];
        var document = ManifestDocument.FromBytes(File.ReadAllBytes(file.FullName));
        if (document.Config is { } config)
            return FindBlob(folder, config.Digest) is null ? [] : [document];

        // An attestation has the platform unknown/unknown.
        var images = (document.Manifests ?? []).Where(child => child.Platform?.Os != "unknown");
        return [.. images.SelectMany(child => ListManifests(folder, child.Digest))];
    }

    private static ImageParts Read(string folder, ManifestDocument manifest)
    {
        var image = new ImageParts(File.ReadAllBytes(GetPath(folder, manifest.Config!.Digest)));
        foreach (var (diffId, blob) in image.DiffIds.Zip(manifest.Layers ?? []))
        {
            // A pull leaves out the file of a layer that is already unpacked.
            if (FindBlob(folder, blob.Digest) is { } file)
                image.Add(ImageLayer.FromBlob(diffId, blob.Digest, file.OpenRead));
        }

        return image;
    }

    private static FileInfo? FindBlob(string folder, string digest) =>
        ClusterRegistry.IsDigest(digest) && new FileInfo(GetPath(folder, digest)) is { Exists: true } file
            ? file
            : null;

    private static string GetPath(string folder, string digest) => Path.Combine(folder, digest.Replace(':', '/'));
}
