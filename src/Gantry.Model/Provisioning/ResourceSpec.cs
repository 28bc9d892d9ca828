namespace Gantry.Model.Provisioning;

/// <summary>What a user wants of a resource. A member that does not belong to its kind is refused.</summary>
/// <param name="Nodes">
/// Node names. A shared volume and an S3 store have one. The first node of a new cluster is its manager or server.
/// </param>
public sealed record ResourceSpec(IReadOnlyList<string> Nodes)
{
    /// <summary>Shared volume: the exported folder, within the node's <c>--shared-dir</c>. Null uses the volume's name.</summary>
    public string? Folder { get; init; }

    /// <summary>S3 store: required.</summary>
    public S3StoreOptions? S3 { get; init; }

    /// <summary>K3s: required.</summary>
    public K3sRelease? Release { get; init; }

    /// <summary>K3s: three nodes are servers, with embedded etcd.</summary>
    public bool IsHighlyAvailable { get; init; }

    /// <summary>The manifest that owns it. Only <c>gantry apply --prune</c> of that manifest removes it.</summary>
    public string? Manifest { get; init; }
}
