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

    /// <summary>The IDs that the image had in Docker's containerd image store when it was sent. Null: none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? ContainerdIds { get; init; }

    /// <summary>Returns the IDs by which a service may run it. An index has none.</summary>
    public IEnumerable<string> GetImageIds() => Config is null ? [] : [Config.Digest, .. ContainerdIds ?? []];

    /// <summary><c>gantry.internal/REPOSITORY@DIGEST</c>, which is also its key in the store.</summary>
    public string GetIdentity() => ClusterRegistry.FormatName(Repository, Descriptor.Digest);

    /// <summary>Returns the full name of each tag.</summary>
    public IEnumerable<string> GetNames() => Tags.Select(tag => ClusterRegistry.FormatName(Repository, tag));

    /// <summary>Returns the files that it consists of: itself, its configuration and its layers.</summary>
    public IEnumerable<ContentDescriptor> GetBlobs() => Config is null ? [Descriptor] : [Descriptor, Config, .. Layers];
}
