using Gantry.Model.Ids;

namespace Gantry.Model.Services;

/// <summary>
/// One version of the spec that a service's containers are created from. Kept while a live task uses it; 10 more are
/// kept as history.
/// </summary>
/// <param name="Hash">SHA-256 of the canonical spec; a revision with the same hash never replaces a container.</param>
public sealed record ServiceRevision(
    ServiceId ServiceId,
    int Number,
    string Hash,
    ContainerSpec Container,
    DateTimeOffset CreatedAt
)
{
    /// <summary>
    /// The spec with which these containers were last deployed, which a rollback restores. Null if an earlier release
    /// deployed them.
    /// </summary>
    public ServiceSpec? FileSpec { get; init; }

    /// <summary>The spec before the last update, if that replaced no container, such as a new port; otherwise null.</summary>
    public ServiceSpec? PreviousFileSpec { get; init; }

    /// <summary>The image that the first worker found for the tag: a digest or image id. Later pulls use it.</summary>
    public string? PinnedImage { get; init; }

    /// <summary>
    /// The exact image that the tag stands for: the one built by the client or resolved by the deploy, or else the one
    /// found by the first worker; null while unknown.
    /// </summary>
    public string? ImageIdentity => Container.GetImage().Identity ?? PinnedImage;

    /// <summary>See <see cref="Tasks.ObservedTaskStatus.ImageContent"/>; null while unknown.</summary>
    public string? ImageContent { get; init; }

    /// <summary>True when <see cref="PinnedImage"/> is the id of an image that does not come from a registry.</summary>
    public bool IsLocalImage { get; init; }
}
