using Gantry.Model.Secrets;

namespace Gantry.Model.Provisioning;

/// <summary>A shared volume, S3 store, Swarm or K3s cluster. Its state follows from its operations and members.</summary>
/// <param name="Id">Random. It differs from that of an earlier resource with the same name.</param>
/// <param name="Members">In the order in which they were added.</param>
public sealed record ProvisionedResource(
    ResourceKind Kind,
    string Name,
    string Id,
    ResourceSpec Spec,
    IReadOnlyList<ResourceMember> Members,
    DateTimeOffset CreatedAt
) : IEncryptedObject
{
    /// <summary>The port of the NFS server. It is not 2049, so that a node can also run an NFS server of its own.</summary>
    public const int NfsPort = 4004;

    /// <summary>An S3 store without a type was stored when MinIO was the default.</summary>
    public ResourceSpec Spec { get; init; } =
        Spec.S3 is { Type: null } s3 ? Spec with { S3 = s3 with { Type = S3StoreOptions.MinIO } } : Spec;

    /// <summary>Counts the changes of <see cref="Spec"/>.</summary>
    public int Version { get; init; }

    /// <summary>The record is deleted with its last member.</summary>
    public bool IsRemoved { get; init; }

    public bool DeletesData { get; init; }

    /// <summary>The <see cref="ResourceCredentials"/> as JSON, encrypted with the data key.</summary>
    public byte[]? SealedCredentials { get; init; }

    /// <summary>Of a Swarm. It outlives the manager's member, because workers need it to leave.</summary>
    public SwarmMembership? Swarm { get; init; }

    public string Subject => ResourceKindNames.Get(Kind).GetSubject(Name);

    byte[] IEncryptedObject.Ciphertext => SealedCredentials ?? [];

    string IEncryptedObject.Description => $"the credentials of {this}";

    bool IEncryptedObject.IsNeededByTasks => false;

    /// <summary>Returns the server that other members join.</summary>
    /// <returns>Null while the resource is being removed.</returns>
    public ResourceMember? FindPrimary() =>
        Members.FirstOrDefault(member => member is { IsServer: true, IsLeaving: false });

    public ProvisionedResource WithMember(ResourceMember member) =>
        this with
        {
            Members = [.. Members.Select(other => other.NodeId == member.NodeId ? member : other)],
        };

    public override string ToString() => $"{ResourceKindNames.Get(Kind).Noun} {Name}";

    IEncryptedObject IEncryptedObject.WithCiphertext(byte[] ciphertext, string fingerprint) =>
        this with
        {
            SealedCredentials = ciphertext,
        };
}
