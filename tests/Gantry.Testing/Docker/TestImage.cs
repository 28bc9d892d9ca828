using System.Formats.Tar;
using System.IO.Compression;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json.Nodes;
using Gantry.Model.ProjectFiles;
using Gantry.Wire.Images;

namespace Gantry.Testing.Docker;

/// <summary>Makes images without an engine.</summary>
internal static class TestImage
{
    /// <param name="layers">Uncompressed, base first.</param>
    /// <param name="mediaType">How the layers are stored.</param>
    public static ImageParts Create(
        IEnumerable<byte[]> layers,
        string mediaType = ImageLayer.TarType,
        string label = ""
    )
    {
        var stored = layers.Select(layer => Store(layer, mediaType)).ToList();
        var config = new JsonObject
        {
            ["os"] = "linux",
            ["architecture"] = RuntimeInformation.OSArchitecture is Architecture.Arm64 ? "arm64" : "amd64",
            ["config"] = new JsonObject { ["Labels"] = new JsonObject { ["test"] = label } },
            ["rootfs"] = new JsonObject
            {
                ["type"] = "layers",
                ["diff_ids"] = new JsonArray([.. stored.Select(layer => JsonValue.Create(layer.DiffId))]),
            },
        };
        var image = new ImageParts(Encoding.UTF8.GetBytes(config.ToJsonString()));
        stored.ForEach(image.Add);
        return image;
    }

    /// <param name="modifiedAt">In seconds since 1970.</param>
    public static byte[] CreateLayer(IEnumerable<KeyValuePair<string, byte[]>> files, int modifiedAt = 0)
    {
        using var layer = new MemoryStream();
        using (var writer = new TarWriter(layer, leaveOpen: true))
        {
            foreach (var (name, content) in files)
                writer.WriteEntry(
                    new UstarTarEntry(TarEntryType.RegularFile, name)
                    {
                        DataStream = new MemoryStream(content),
                        ModificationTime = DateTimeOffset.FromUnixTimeSeconds(modifiedAt),
                    }
                );
        }

        return layer.ToArray();
    }

    /// <summary>Returns files that no compression makes smaller.</summary>
    public static SortedDictionary<string, byte[]> CreateFiles(Random random, int count, int maxBytes) =>
        new(
            Enumerable
                .Range(0, count)
                .ToDictionary(number => $"file-{number}", _ => CreateBytes(random, random.Next(maxBytes))),
            StringComparer.Ordinal
        );

    public static byte[] CreateBytes(Random random, int count)
    {
        var bytes = new byte[count];
        random.NextBytes(bytes);
        return bytes;
    }

    private static ImageLayer Store(byte[] layer, string mediaType)
    {
        using var stored = new MemoryStream();
        using (
            Stream writer = mediaType switch
            {
                ImageLayer.GzipType => new GZipStream(stored, CompressionLevel.Fastest),
                ImageLayer.ZstdType => new ZstdSharp.CompressionStream(stored),
                _ => stored,
            }
        )
            writer.Write(layer);
        var blob = stored.ToArray();
        return new ImageLayer(
            ProjectFile.ComputeDigest(layer),
            new(mediaType, ProjectFile.ComputeDigest(blob), blob.Length),
            () => new MemoryStream(blob)
        );
    }
}
