using System.Formats.Tar;
using System.Text.Json;
using Gantry.Host.Files;
using Gantry.Model.Ids;
using Gantry.Model.Images;

namespace Gantry.Wire.Images;

/// <summary>The tar archive that <c>docker save</c> writes and <c>docker load</c> reads.</summary>
/// <remarks>source: moby image/tarexport/load.go; containerd core/images/archive/importer.go</remarks>
public static class ImageArchive
{
    private const string BlobFolder = "blobs/sha256/";
    private const string ImageList = "manifest.json";
    private const int BufferBytes = 1 << 18;

    /// <summary>
    /// Reads the first image of an archive. Only the end of an archive tells which file is which layer, so all files are
    /// copied. Docker's containerd image store may leave out some layers (moby#49473).
    /// </summary>
    /// <param name="spool">Receives the files. The layers can be read until it is disposed.</param>
    /// <exception cref="InvalidDataException">It is not such an archive.</exception>
    public static async Task<ImageParts> ReadAsync(Stream archive, SpoolFile spool, CancellationToken ct)
    {
        try
        {
            return Assemble(await SpoolFilesAsync(archive, spool, ct));
        }
        catch (Exception ex)
            when (ex is InvalidDataException or EndOfStreamException or JsonException or FormatException)
        {
            throw new InvalidDataException($"It is not an archive of 'docker save': {ex.Message}", ex);
        }
    }

    /// <summary>
    /// Writes the layout of Docker Engine 25, which both of its image stores and older engines read. It has no names,
    /// because loading them would untag other images. An engine does not miss the layers that it has.
    /// </summary>
    public static async Task WriteAsync(ImageParts image, Stream target, CancellationToken ct)
    {
        var manifest = image.CreateManifest();
        var digest = $"sha256:{StableHash.ComputeSha256Hex(manifest)}";
        var index = new ManifestDocument(2)
        {
            MediaType = ManifestDocument.OciIndex,
            Manifests = [new ContentDescriptor(ManifestDocument.OciManifest, digest, manifest.Length)],
        };
        var paths = image.DiffIds.Select(diffId => GetPath(image.FindLayer(diffId)!.Blob.Digest)).ToList();
        ArchivedImage[] list = [new(GetPath(image.ConfigDigest), paths)];

        var writer = new TarWriter(target, TarEntryFormat.Gnu, leaveOpen: true);
        await AddAsync("oci-layout", new MemoryStream([.. """{"imageLayoutVersion":"1.0.0"}"""u8]));
        await AddAsync("index.json", new MemoryStream(index.ToBytes()));
        await AddAsync(
            ImageList,
            new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(list, OciJsonContext.Default.ArchivedImageArray))
        );
        await AddAsync(GetPath(digest), new MemoryStream(manifest));
        await AddAsync(GetPath(image.ConfigDigest), new MemoryStream(image.Config));
        foreach (var layer in image.Layers.Where(layer => layer.Open is not null))
            await AddAsync(GetPath(layer.Blob.Digest), layer.Open!());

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

    private static string GetPath(string digest) => $"blobs/{digest.Replace(':', '/')}";

    private static async Task<Dictionary<string, Func<Stream>>> SpoolFilesAsync(
        Stream archive,
        SpoolFile spool,
        CancellationToken ct
    )
    {
        Dictionary<string, Func<Stream>> files = [];
        var buffer = new byte[BufferBytes];
        await using var reader = new TarReader(archive, leaveOpen: true);
        while (await reader.GetNextEntryAsync(copyData: false, ct) is { } entry)
        {
            if (entry.DataStream is not { } content)
                continue;
            var start = spool.Length;
            int read;
            while ((read = await content.ReadAtLeastAsync(buffer, BufferBytes, throwOnEndOfStream: false, ct)) > 0)
                spool.Append(buffer.AsSpan(0, read));
            var length = spool.Length - start;
            files[entry.Name] = () => spool.OpenRead(start, length);
        }

        return files;
    }

    private static ImageParts Assemble(Dictionary<string, Func<Stream>> files)
    {
        var list = JsonSerializer.Deserialize(
            ReadSmallFile(files, ImageList),
            OciJsonContext.Default.ArchivedImageArray
        );
        if (list is not [{ } listed, ..])
            throw new InvalidDataException($"Its {ImageList} lists no image.");

        var image = new ImageParts(ReadSmallFile(files, listed.Config));
        foreach (var (diffId, path) in image.DiffIds.Zip(listed.Layers ?? []))
        {
            // Engines before 25 write a layer that an image has twice as a link, and name no file after its digest.
            if (path is null || !files.TryGetValue(path, out var open))
                continue;
            var digest = path.StartsWith(BlobFolder, StringComparison.Ordinal)
                ? $"sha256:{path[BlobFolder.Length..]}"
                : diffId;
            image.Add(ImageLayer.FromBlob(diffId, digest, open));
        }

        return image;
    }

    private static byte[] ReadSmallFile(Dictionary<string, Func<Stream>> files, string path)
    {
        using var file = files.GetValueOrDefault(path)?.Invoke();
        if (file is not { Length: <= ImageParts.MaxConfigBytes })
            throw new InvalidDataException(
                $"Its {path} is missing, or larger than {ImageParts.MaxConfigBytes >> 20} MiB."
            );
        var bytes = new byte[file.Length];
        file.ReadExactly(bytes);
        return bytes;
    }
}
