namespace Gantry.Model.Sources;

/// <summary>What a commit gives to a stack. A later commit with the same input deploys nothing. See decision 0075.</summary>
/// <param name="Hash">SHA-256 of the parsed compose files, their values, and the mounted files.</param>
/// <param name="Digests">The digests of the images that were looked up, by name.</param>
/// <param name="Builds">One entry for each service with <c>build</c> whose image comes from CI.</param>
public sealed record SourceInput(
    string Hash,
    IReadOnlyDictionary<string, string> Digests,
    IReadOnlyList<SourceBuild> Builds
)
{
    /// <summary>The tags of the images that the cluster has built for it; null if there are none.</summary>
    public IReadOnlyList<string>? BuiltTags { get; init; }

    /// <summary>Returns an input that no commit has, so that the next one is deployed. The digests and builds are kept.</summary>
    public SourceInput ForgetHash() => this with { Hash = "" };
}

/// <summary>The files from which CI builds the image of a service.</summary>
/// <param name="Context">SHA-256 of these files and of the <c>build</c> section.</param>
/// <param name="Outdated">The image that ran when they changed; null if that commit has brought another.</param>
public sealed record SourceBuild(string Service, string Context, OutdatedImage? Outdated = null);

/// <summary>An image that is older than its build context.</summary>
/// <param name="Digest">Null if it was unknown.</param>
/// <param name="Context">The hash of the context before the change.</param>
/// <param name="Commit">The commit that has changed the context.</param>
public sealed record OutdatedImage(string Name, string? Digest, string Context, GitCommit Commit, DateTimeOffset Since);
