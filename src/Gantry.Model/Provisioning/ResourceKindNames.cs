namespace Gantry.Model.Provisioning;

/// <summary>The names of one <see cref="ResourceKind"/>.</summary>
/// <param name="Command">Its top-level command, and the prefix of its subjects.</param>
/// <param name="Path">Its collection in the API, below <c>/v1</c>.</param>
/// <param name="Noun">Its name in messages.</param>
public sealed record ResourceKindNames(ResourceKind Kind, string Command, string Path, string Noun)
{
    public static IReadOnlyList<ResourceKindNames> All { get; } =
    [
        new(ResourceKind.Volume, "volume", "shared-volumes", "shared volume"),
        new(ResourceKind.S3, "s3", "s3-stores", "S3 store"),
        new(ResourceKind.Swarm, "swarm", "swarms", "Swarm"),
        new(ResourceKind.K3s, "k3s", "k3s-clusters", "K3s cluster"),
    ];

    public static ResourceKindNames Get(ResourceKind kind) => All.Single(names => names.Kind == kind);

    /// <summary>Returns what identifies a resource among all kinds, for example <c>swarm/edge</c>.</summary>
    public string GetSubject(string name) => $"{Command}/{name}";
}
