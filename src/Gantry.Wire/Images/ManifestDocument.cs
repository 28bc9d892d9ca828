using System.Text.Json;
using Gantry.Model.Images;

namespace Gantry.Wire.Images;

/// <summary>The JSON of a manifest or an index. source: OCI image specification 1.1, manifest.md and image-index.md</summary>
public sealed record ManifestDocument(int SchemaVersion)
{
    public const string OciManifest = "application/vnd.oci.image.manifest.v1+json";
    public const string OciIndex = "application/vnd.oci.image.index.v1+json";
    public const string OciConfig = "application/vnd.oci.image.config.v1+json";

    /// <summary>The size that the distribution specification asks registries to support.</summary>
    public const int MaxBytes = 4 << 20;

    public string? MediaType { get; init; }

    public ContentDescriptor? Config { get; init; }

    public IReadOnlyList<ContentDescriptor>? Layers { get; init; }

    public IReadOnlyList<ContentDescriptor>? Manifests { get; init; }

    /// <exception cref="JsonException">It has an error, or lacks a member.</exception>
    public static ManifestDocument FromBytes(byte[] json) =>
        JsonSerializer.Deserialize(json, OciJsonContext.Default.ManifestDocument)
        ?? throw new JsonException("It is null.");

    public byte[] ToBytes() => JsonSerializer.SerializeToUtf8Bytes(this, OciJsonContext.Default.ManifestDocument);
}
