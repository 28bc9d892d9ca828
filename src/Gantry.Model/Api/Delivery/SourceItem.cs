using Gantry.Model.Ids;
using Gantry.Model.Sources;
using Gantry.Model.Stacks;

namespace Gantry.Model.Api;

/// <summary>The git repository that a stack follows, as returned by the API.</summary>
/// <param name="State">
/// <c>current</c>: the stack runs the last commit. <c>building</c>; <c>deploying</c>; <c>paused</c>; <c>unreachable</c>: the last poll
/// failed. <c>refused</c> and <c>failed</c>: the commit was not accepted, or its deployment failed. <c>held</c>: the stack
/// was rolled back, deployed or stopped by hand since. <c>waiting</c>: a registry lacks an image of the commit, or is away.
/// <c>outdated</c>: a build context has changed, and its image has not.
/// </param>
/// <param name="Commit">The last commit that was read.</param>
/// <param name="FetchedAt">The end of the last poll. Null until the present leader has made one.</param>
/// <param name="Problem">Why the state is not <c>current</c>; null if the state says it all.</param>
/// <param name="Owner">The user whose rights limit its deploys; null for the server's own administrator.</param>
public sealed record SourceItem(
    string Stack,
    string State,
    GitSettings Settings,
    GitCommit? Commit,
    DateTimeOffset? FetchedAt,
    string? Problem,
    IReadOnlyList<string> Warnings,
    string? Owner
)
{
    /// <summary>Whether it posts the status of each commit to the git server.</summary>
    public bool PostsStatuses { get; init; }

    /// <summary>Why the last status could not be posted; null if it was.</summary>
    public string? StatusProblem { get; init; }

    /// <summary>Whether the images of the commit are being built, also if the source is paused or unreachable.</summary>
    public bool IsBuilding { get; init; }

    /// <summary>The full name of the job that builds the commit or has built it, for its log; null if none has started.</summary>
    public string? BuildJob { get; init; }

    /// <summary>The deployment that has given the commit to the stack; null if the commit was not accepted, or has changed nothing.</summary>
    public DeploymentId? DeploymentId { get; init; }

    /// <summary>Whether the commit was accepted.</summary>
    public bool IsAccepted { get; init; }

    /// <summary>Null unless the stack is a preview.</summary>
    public StackPreview? Preview { get; init; }

    /// <summary>Why branches have no preview; null if all have one that should.</summary>
    public string? PreviewProblem { get; init; }
}

/// <summary>Body of <c>PUT /v1/stacks/{name}/source</c>.</summary>
/// <param name="Credentials">Null keeps the stored ones if the URL is the same.</param>
/// <param name="HostKey">
/// The fingerprint of an SSH server's key, <c>SHA256:…</c>. Null keeps the pinned key if the URL is the same.
/// </param>
public sealed record PutSourceRequest(GitSettings Settings, GitCredentials? Credentials = null, string? HostKey = null);
