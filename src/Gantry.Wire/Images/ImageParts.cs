using System.Text.Json;
using Gantry.Model.Ids;
using Gantry.Model.Images;

namespace Gantry.Wire.Images;

/// <summary>One image for one platform: its configuration, and those of its layers that are at hand.</summary>
public sealed class ImageParts
{
    public const int MaxConfigBytes = 16 << 20;

    /// <summary>Docker runs no image with more than 127 layers.</summary>
    private const int MaxLayers = 1_000;

    private readonly Dictionary<string, ImageLayer> _layers = [];

    /// <exception cref="InvalidDataException">It is not the configuration of an image.</exception>
    public ImageParts(byte[] config)
    {
        var document = Parse(config);
        Config = config;
        DiffIds = document.Rootfs.DiffIds ?? [];
        if (DiffIds.Count > MaxLayers || !DiffIds.All(id => id is not null && ClusterRegistry.IsDigest(id)))
            throw new InvalidDataException($"Its configuration must list at most {MaxLayers} layers, by SHA-256.");
        ContentId = ImageContentId.Compute(document.Os, document.Architecture, DiffIds, document.Config);
    }

    public byte[] Config { get; }

    /// <summary>The image's ID in Docker's classic image store.</summary>
    public string ConfigDigest => $"sha256:{StableHash.ComputeSha256Hex(Config)}";

    /// <summary>See <see cref="ImageContentId"/>.</summary>
    public string ContentId { get; }

    /// <summary>Digests of the uncompressed layers, base first. One may occur twice.</summary>
    public IReadOnlyList<string> DiffIds { get; }

    /// <summary>Each layer that is at hand, once.</summary>
    public IReadOnlyCollection<ImageLayer> Layers => _layers.Values;

    public ImageLayer? FindLayer(string diffId) => _layers.GetValueOrDefault(diffId);

    public void Add(ImageLayer layer) => _layers.TryAdd(layer.DiffId, layer);

    public ImageOffer ToOffer() => new(ContentId, Layers.Sum(layer => layer.Blob.Size), DiffIds);

    /// <summary>Returns the JSON of a manifest. All layers must be at hand.</summary>
    public byte[] CreateManifest()
    {
        var config = new ContentDescriptor(ManifestDocument.OciConfig, ConfigDigest, Config.Length);
        var layers = DiffIds.Select(diffId => _layers[diffId].Blob).ToList();
        return new ManifestDocument(2)
        {
            MediaType = ManifestDocument.OciManifest,
            Config = config,
            Layers = layers,
        }.ToBytes();
    }

    private static ImageConfigDocument Parse(byte[] config)
    {
        try
        {
            return JsonSerializer.Deserialize(config, OciJsonContext.Default.ImageConfigDocument)
                ?? throw new JsonException("It is null.");
        }
        catch (JsonException ex)
        {
            throw new InvalidDataException("It is not a container image.", ex);
        }
    }
}
