namespace Gantry.Model.Sources;

/// <summary>Which files of a git repository a stack follows, and how they are deployed.</summary>
/// <param name="Url"><c>https://HOST/PATH</c>, <c>ssh://USER@HOST/PATH</c> or <c>USER@HOST:PATH</c>, without a password.</param>
public sealed record GitSettings(string Url)
{
    public static readonly TimeSpan DefaultInterval = TimeSpan.FromMinutes(1);
    public static readonly TimeSpan DefaultImageTimeout = TimeSpan.FromMinutes(30);

    /// <summary>A branch or a tag, also as <c>refs/heads/NAME</c> or <c>refs/tags/NAME</c>. Null: the default branch.</summary>
    public string? Ref { get; init; }

    /// <summary>The time between two polls, 5 s to a day. Null: a minute.</summary>
    public TimeSpan? Interval { get; init; }

    /// <summary>How long a commit waits for its images or their build, up to a day. Zero does not ask registries for them. Null: 30 minutes.</summary>
    public TimeSpan? ImageTimeout { get; init; }

    /// <summary>The compose files, relative to the root of the repository. Null: those with the default names.</summary>
    public IReadOnlyList<string>? Files { get; init; }

    /// <summary>The files with variables. Null: <c>.env</c> in the project directory.</summary>
    public IReadOnlyList<string>? EnvFiles { get; init; }

    public IReadOnlyList<string>? Profiles { get; init; }

    /// <summary>Null: the folder of the first compose file.</summary>
    public string? ProjectDirectory { get; init; }

    /// <summary>Keeps the services that a commit removes from the files.</summary>
    public bool KeepsServices { get; init; }

    /// <summary>Refuses a commit that has warnings.</summary>
    public bool IsStrict { get; init; }

    /// <summary>The allow rules (<c>FIELD=VALUE</c>) that an operator has given to the repository.</summary>
    public IReadOnlyList<string>? AllowRules { get; init; }

    /// <summary>Null if no branch gets a preview.</summary>
    public PreviewSettings? Previews { get; init; }
}
