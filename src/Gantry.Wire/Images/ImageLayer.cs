using System.IO.Compression;
using Gantry.Model.Images;
using ZstdSharp;

namespace Gantry.Wire.Images;

/// <summary>A layer of an image, as an engine, an archive or the registry stores it.</summary>
public sealed class ImageLayer(string diffId, ContentDescriptor blob, Func<Stream>? open)
{
    public const string TarType = "application/vnd.oci.image.layer.v1.tar";
    public const string GzipType = TarType + "+gzip";
    public const string ZstdType = TarType + "+zstd";

    /// <summary>The digest of the uncompressed layer.</summary>
    public string DiffId => diffId;

    /// <summary>The layer as it is stored, which may be compressed.</summary>
    public ContentDescriptor Blob => blob;

    /// <summary>Opens the blob. Null if only an engine has it.</summary>
    public Func<Stream>? Open => open;

    public static ImageLayer CreateUncompressed(string diffId, long bytes, Func<Stream>? open) =>
        new(diffId, new ContentDescriptor(TarType, diffId, bytes), open);

    /// <summary>Reads the compression from the first bytes, as engines do. An archive does not name it.</summary>
    /// <param name="digest">Of the blob.</param>
    public static ImageLayer FromBlob(string diffId, string digest, Func<Stream> open)
    {
        using var blob = open();
        var magic = new byte[4];
        var mediaType = magic[..blob.ReadAtLeast(magic, magic.Length, throwOnEndOfStream: false)] switch
        {
            [0x1f, 0x8b, ..] => GzipType,
            [0x28, 0xb5, 0x2f, 0xfd] => ZstdType,
            _ => TarType,
        };
        return new ImageLayer(diffId, new ContentDescriptor(mediaType, digest, blob.Length), open);
    }

    /// <summary>Returns the uncompressed content of a blob. Disposing it disposes the blob.</summary>
    internal static Stream Decompress(Stream blob, string mediaType) =>
        mediaType switch
        {
            GzipType => new GZipStream(blob, CompressionMode.Decompress),
            ZstdType => new DecompressionStream(blob, leaveOpen: false),
            _ => blob,
        };
}
