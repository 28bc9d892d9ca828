using System.Collections.Concurrent;
using System.Formats.Tar;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gantry.Model.Services;
using Gantry.Wire.Images;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Testing.Engine;

/// <summary>Real archives of simulated images. The one layer of such an image has its name, and no files.</summary>
internal static class SimulatedImageArchive
{
    /// <summary>The behaviour of containers cannot be written to an archive, so it stays in this process.</summary>
    private static readonly ConcurrentDictionary<string, SimulatedImage> Saved = [];

    /// <summary>The images that no simulated engine has made, by the digest of their configuration.</summary>
    private static readonly ConcurrentDictionary<string, ImageParts> Foreign = [];

    public static (IReadOnlyList<string> Layers, ContainerConfig Config) Describe(string name, SimulatedImage image)
    {
        var parts = CreateParts(name, image);
        var config = JsonNode.Parse(parts.Config)!["config"].Deserialize(DockerJsonContext.Default.ContainerConfig);
        return (parts.DiffIds, config ?? new());
    }

    public static async Task<Stream> SaveAsync(string name, SimulatedImage image, CancellationToken ct)
    {
        var parts = CreateParts(name, image);
        Saved[parts.ConfigDigest] = image with { FirstName = name };
        var archive = new MemoryStream();
        await ImageArchive.WriteAsync(parts, archive, ct);
        archive.Position = 0;
        return archive;
    }

    /// <returns>Null if it is no archive. An image that was built elsewhere runs until it is stopped.</returns>
    public static async Task<SimulatedImage?> LoadAsync(Stream archive, CancellationToken ct)
    {
        Dictionary<string, byte[]> files = [];
        await using var tar = new TarReader(archive);
        while (await tar.GetNextEntryAsync(copyData: true, ct) is { } entry)
            files[entry.Name] = (entry.DataStream as MemoryStream)?.ToArray() ?? [];
        if (!files.TryGetValue("manifest.json", out var list))
            return null;

        var parts = new ImageParts(files[$"{JsonNode.Parse(list)![0]!["Config"]}"]);
        if (Saved.TryGetValue(parts.ConfigDigest, out var saved))
            return saved;
        foreach (var diffId in parts.DiffIds)
        {
            var layer = files.GetValueOrDefault($"blobs/{diffId.Replace(':', '/')}") ?? [];
            parts.Add(ImageLayer.CreateUncompressed(diffId, layer.Length, () => new MemoryStream(layer)));
        }

        Foreign[parts.ConfigDigest] = parts;
        var image = new SimulatedImage { FirstName = parts.ConfigDigest };
        return image with { Labels = Describe(parts.ConfigDigest, image).Config.Labels };
    }

    private static ImageParts CreateParts(string name, SimulatedImage image)
    {
        if (Foreign.TryGetValue(name, out var foreign))
            return foreign;

        // An image that was pulled by its digest is the one that another engine has pulled by its tag.
        var text = ImageReferenceParser.GetDigest(name)
            ?? $"sha256:{SimulatedEngineState.ComputeDigest(name + image.Content)}";
        var diffId = $"sha256:{SimulatedEngineState.ComputeDigest(text)}";
        var volumes = image.Volumes is [] ? null : image.Volumes.ToDictionary(path => path, _ => new EmptyObject());
        var config = new JsonObject
        {
            ["os"] = "linux",
            ["architecture"] = "amd64",
            ["config"] = JsonSerializer.SerializeToNode(
                new() { Volumes = volumes },
                DockerJsonContext.Default.ContainerConfig
            ),
            ["rootfs"] = new JsonObject { ["diff_ids"] = new JsonArray(diffId) },
        };
        var parts = new ImageParts(Encoding.UTF8.GetBytes(config.ToJsonString()));
        parts.Add(
            ImageLayer.CreateUncompressed(diffId, text.Length, () => new MemoryStream(Encoding.UTF8.GetBytes(text)))
        );
        return parts;
    }
}
