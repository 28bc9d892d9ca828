using System.Text.Json.Serialization;

namespace Gantry.Model.Images;

/// <summary>
/// An image, an index or another artifact in a repository of the cluster's registry. The manifest's own bytes are a
/// blob on the disks of the managers, like its layers.
/// </summary>
/// <param name="Repository">Without the host, for example <c>shop/web</c>.</param>
/// <param name="Descriptor">Describes the manifest itself.</param>
public sealed record RegistryManifest(string Repository, ContentDescriptor Descriptor, DateTimeOffset PushedAt)
{
    /// <summary>Null for an index. Its digest is the image's ID in Docker's classic image store.</summary>
    public ContentDescriptor? Config { get; init; }

    /// <summary>Base first.</summary>
    public IReadOnlyList<ContentDescriptor> Layers
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>The manifests that an index lists. They are in the same repository.</summary>
    public IReadOnlyList<ContentDescriptor> Manifests
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Sorted. In one repository, at most one manifest has a given tag.</summary>
    public IReadOnlyList<string> Tags
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>The IDs in Docker's containerd image store by which services run the image. Null: none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? ContainerdIds { get; init; }

    /// <summary>See <see cref="Nodes.NodeImage.ContentId"/>. Null unless the manager has verified the layers.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ContentId { get; init; }

    /// <summary>Returns the IDs by which a service may run it. An index has none.</summary>
    public IEnumerable<string> GetImageIds() =>
        ((string?[])[Config?.Digest, ContentId, .. ContainerdIds ?? []]).OfType<string>();

    /// <summary><c>gantry.internal/REPOSITORY@DIGEST</c>, which is also its key in the store.</summary>
    public string GetIdentity() => ClusterRegistry.FormatName(Repository, Descriptor.Digest);

    /// <summary>Returns the full name of each tag.</summary>
    public IEnumerable<string> GetNames() => Tags.Select(tag => ClusterRegistry.FormatName(Repository, tag));

    /// <summary>Returns the files that it consists of: itself, its configuration and its layers.</summary>
    public IEnumerable<ContentDescriptor> GetBlobs() => Config is null ? [Descriptor] : [Descriptor, Config, .. Layers];
}
