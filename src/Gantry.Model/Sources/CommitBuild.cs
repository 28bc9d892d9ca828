using System.Text.Json.Serialization;
using Gantry.Model.Json;
using Gantry.Model.ProjectFiles;

namespace Gantry.Model.Sources;

/// <summary>The build of the images that a commit needs.</summary>
/// <param name="Commit">The hash of the commit.</param>
/// <param name="Operation">The node operation that runs it.</param>
/// <param name="Architecture">That of the builder, for example <c>amd64</c>.</param>
/// <param name="Tags">Those of all images of the commit in <see cref="ClusterBuild.GetRepository"/>.</param>
/// <param name="SourceUpdatedAt">The <see cref="GitSource.UpdatedAt"/> that it was requested for.</param>
public sealed record CommitBuild(
    string Commit,
    int Operation,
    string Architecture,
    IReadOnlyList<string> Tags,
    DateTimeOffset SourceUpdatedAt
)
{
    public CommitBuildStage Stage { get; init; }

    /// <summary>The name of its job in the stack; null while it waits for a builder.</summary>
    public string? Job { get; init; }

    /// <summary>Builds all images again, without the cache and with the newest base images.</summary>
    public bool IsRebuild { get; init; }

    /// <summary>Null if a poll has started it.</summary>
    public DeployAnswers? Answers { get; init; }
}

/// <summary>What a user has passed to the deploy that follows a build.</summary>
/// <param name="Dangers">The names of the accepted dangers.</param>
public sealed record DeployAnswers(IReadOnlyList<string> Dangers, IReadOnlyList<FileAnswer> Files);

/// <summary>How far a <see cref="CommitBuild"/> has come.</summary>
[JsonConverter(typeof(TolerantEnumConverter<CommitBuildStage>))]
public enum CommitBuildStage
{
    Unrecognized = -1,
    Building,

    /// <summary>The commit could not be deployed at once. The next poll decides.</summary>
    Deferred,

    /// <summary>The commit was deployed, refused or superseded.</summary>
    Ended,
}
