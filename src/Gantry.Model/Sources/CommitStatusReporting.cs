using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Sources;

/// <summary>Where a source posts the status of its commits, and what it has posted. See decision 0090.</summary>
/// <param name="RepositoryUrl">The repository in the API of its git server.</param>
/// <param name="IsGitLab">False for GitHub's form of the request, which Gitea and Forgejo share.</param>
public sealed record CommitStatusReporting(string RepositoryUrl, bool IsGitLab)
{
    /// <summary>The last status of the source's commit that the server has accepted.</summary>
    public CommitStatus? Posted { get; init; }

    /// <summary>The commits that the server may show as pending, oldest first.</summary>
    public IReadOnlyList<string>? PendingCommits { get; init; }

    /// <summary>The final statuses that removed previews could not post, oldest first.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<CommitStatus>? PreviewStatuses { get; init; }

    /// <summary>Why the last request failed; null if it did not.</summary>
    public string? Problem { get; init; }
}

/// <summary>What became of a commit.</summary>
/// <param name="Commit">Its hash, hexadecimal.</param>
public sealed record CommitStatus(string Commit, CommitOutcome Outcome)
{
    /// <summary>The removed preview in whose name it is posted; null for the stack of the source.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Preview { get; init; }

    /// <summary>For <see cref="CommitOutcome.Hidden"/>: the names of the variables, separated by commas.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Variables { get; init; }
}

/// <summary>The states of a <see cref="CommitStatus"/>.</summary>
[JsonConverter(typeof(TolerantEnumConverter<CommitOutcome>))]
public enum CommitOutcome
{
    Unrecognized = -1,

    /// <summary>It waits for an image, or its release is running.</summary>
    Pending,
    Deployed,
    Refused,
    Failed,

    /// <summary>A user has rolled the stack back.</summary>
    RolledBack,

    /// <summary>A newer commit or a change by hand has taken its place before it was deployed.</summary>
    Skipped,

    /// <summary>Its preview was removed before it was deployed.</summary>
    Removed,

    /// <summary>A user has replaced its files or images.</summary>
    Replaced,

    /// <summary>A stored variable hides a value that it has changed.</summary>
    Hidden,
}
