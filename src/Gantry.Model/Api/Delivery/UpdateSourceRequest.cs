using Gantry.Model.Sources;

namespace Gantry.Model.Api;

/// <summary>
/// Body of <c>POST /v1/stacks/{name}/source/update</c>. Null keeps a setting; an empty text or list restores its default.
/// </summary>
public sealed record UpdateSourceRequest
{
    /// <summary>The branch or the tag.</summary>
    public string? Ref { get; init; }

    /// <summary>The time between two polls.</summary>
    public TimeSpan? Interval { get; init; }

    /// <summary>How long a commit waits for its images.</summary>
    public TimeSpan? ImageTimeout { get; init; }

    /// <summary>The compose files.</summary>
    public IReadOnlyList<string>? Files { get; init; }

    /// <summary>The files with variables.</summary>
    public IReadOnlyList<string>? EnvFiles { get; init; }

    /// <summary>The active profiles.</summary>
    public IReadOnlyList<string>? Profiles { get; init; }

    /// <summary>The folder where relative paths start.</summary>
    public string? ProjectDirectory { get; init; }

    /// <summary>Keeps the services that a commit removes from the files.</summary>
    public bool? KeepsServices { get; init; }

    /// <summary>Refuses a commit that has warnings.</summary>
    public bool? IsStrict { get; init; }

    /// <summary>Allow rules to add.</summary>
    public IReadOnlyList<string>? AllowAdd { get; init; }

    /// <summary>Allow rules to remove.</summary>
    public IReadOnlyList<string>? AllowRemove { get; init; }

    /// <summary>The new token or key.</summary>
    public GitCredentials? Credentials { get; init; }

    /// <summary>The fingerprint of the SSH server's new key.</summary>
    public string? HostKey { get; init; }

    /// <summary>Declares that the running images match their build contexts.</summary>
    public bool AcceptsImages { get; init; }

    /// <summary>The pattern of the branches that get a preview. An empty text removes all previews, with their data.</summary>
    public string? Previews { get; init; }

    /// <summary>The domain of the previews.</summary>
    public string? PreviewDomain { get; init; }

    /// <summary>The most previews at one time.</summary>
    public int? PreviewLimit { get; init; }
}
