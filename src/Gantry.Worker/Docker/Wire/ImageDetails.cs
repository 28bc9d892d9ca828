using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization;
using Gantry.Wire.Images;

namespace Gantry.Worker.Docker.Wire;

/// <summary>The result of inspecting an image.</summary>
internal sealed record ImageDetails
{
    /// <summary><c>sha256:…</c>.</summary>
    public required string Id { get; init; }

    [AllowNull]
    public IReadOnlyList<string> RepoTags
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary><c>name@sha256:…</c>. See <see cref="RegistryEvidence"/>.</summary>
    [AllowNull]
    public IReadOnlyList<string> RepoDigests
    {
        get;
        init => field = value ?? [];
    } = [];

    public DateTimeOffset? Created { get; init; }

    /// <summary>The size in bytes.</summary>
    public long Size { get; init; }

    public string? Os { get; init; }

    public string? Architecture { get; init; }

    public string? Variant { get; init; }

    public ContainerConfig? Config { get; init; }

    public EngineImageMetadata? Metadata { get; init; }

    public ImageLayers? RootFS { get; init; }

    /// <summary>Null if the engine cannot tell where an image came from.</summary>
    public EngineImageIdentity? Identity { get; init; }

    /// <summary>Null with the classic image store, and before API 1.48.</summary>
    public IReadOnlyList<EngineImageManifest>? Manifests { get; init; }

    /// <inheritdoc cref="ImageLayers" path="/param"/>
    [JsonIgnore]
    public IReadOnlyList<string> Layers => RootFS?.Layers ?? [];

    /// <summary>See <see cref="ImageContentId"/>.</summary>
    public string ComputeContentId() =>
        ImageContentId.Compute(
            Os,
            Architecture,
            Layers,
            JsonSerializer.SerializeToElement(Config ?? new(), DockerJsonContext.Default.ContainerConfig)
        );
}

/// <summary>The layers of an image's root file system.</summary>
/// <param name="Layers">Digests of the uncompressed layers, base first. Null for an image without files.</param>
internal sealed record ImageLayers(IReadOnlyList<string>? Layers);

/// <summary>An image in its registry.</summary>
internal sealed record DistributionInspectResponse
{
    public required ImageManifestDescriptor Descriptor { get; init; }
}

/// <summary>Identifies an image manifest by its digest.</summary>
/// <param name="Digest"><c>sha256:…</c> of the manifest, or of the manifest list for a multi-platform image.</param>
internal sealed record ImageManifestDescriptor([property: JsonPropertyName("digest")] string Digest);
