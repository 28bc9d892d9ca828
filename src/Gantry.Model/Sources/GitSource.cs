using System.Text.Json.Serialization;
using Gantry.Model.Ids;
using Gantry.Model.Json;
using Gantry.Model.Secrets;

namespace Gantry.Model.Sources;

/// <summary>The git repository that a stack follows. See decision 0063. <see cref="SourceRules"/> changes its status.</summary>
/// <param name="SealedCredentials">The <see cref="GitCredentials"/> as JSON, encrypted with the data key.</param>
public sealed record GitSource(string Stack, GitSettings Settings, byte[] SealedCredentials) : IEncryptedObject
{
    /// <summary>The user whose rights limit its deploys. Null for the server's own administrator.</summary>
    public string? Owner { get; init; }

    /// <summary>Whether that user was removed. A new user of the same name is not the owner.</summary>
    public bool IsOwnerRemoved { get; init; }

    /// <summary>The tokens, keys and sessions that have set it up or changed it. Revoking one pauses it.</summary>
    public IReadOnlyList<CredentialId>? SetBy { get; init; }

    /// <summary>The full name of the ref, so that neither a branch can take the place of a tag, nor a new default branch that of the first.
    /// Null for a default branch whose name is not known.</summary>
    public string? PinnedRef { get; init; }

    /// <summary>The pinned key of an SSH server, as <c>ALGORITHM BASE64</c>.</summary>
    public string? HostKey { get; init; }

    /// <summary>When a user last deployed or changed it. A poll that began earlier changes nothing.</summary>
    public DateTimeOffset UpdatedAt { get; init; }

    /// <summary>Counts the requests for an early poll, such as those of a webhook.</summary>
    public long PollRequests { get; init; }

    public bool IsPaused { get; init; }

    /// <summary>Why Gantry has paused it; null if a user has, or it is not paused.</summary>
    public SourceProblem? PauseReason { get; init; }

    /// <summary>Whether the settings have changed since <see cref="Commit"/> was read, so that a poll reads it again.</summary>
    public bool HasNewSettings { get; init; }

    /// <summary>What the last accepted commit has given to the stack. Null if an earlier version of Gantry deployed it.</summary>
    public SourceInput? Input { get; init; }

    /// <summary>What <see cref="Commit"/> waits for; null if it does not.</summary>
    public ImageWait? Wait { get; init; }

    /// <summary>The last commit that was read. Polls do not try it again, unless it waits.</summary>
    public GitCommit? Commit { get; init; }

    /// <summary>The revision of the stack that has the files of the last accepted commit.</summary>
    public int? Revision { get; init; }

    /// <summary>The warnings of that revision's deploy.</summary>
    public IReadOnlyList<string>? Warnings { get; init; }

    /// <summary>Why <see cref="Commit"/> was refused; null if it was not.</summary>
    public SourceProblem? Refusal { get; init; }

    /// <summary>Why the last poll failed; null if it did not.</summary>
    public SourceProblem? FetchFailure { get; init; }

    /// <summary>Null unless it has a <see cref="GitCredentials.StatusToken"/>.</summary>
    public CommitStatusReporting? Reporting { get; init; }

    /// <summary>The last build, which may be that of an earlier commit; null if there was none.</summary>
    public CommitBuild? Build { get; init; }

    /// <summary>The commit of each branch that needs no new preview. Null while it has no <see cref="GitSettings.Previews"/>.</summary>
    public IReadOnlyDictionary<string, string>? SeenBranches { get; init; }

    /// <summary>
    /// The names of the dangers by which an operator has given env files to the previews. Null without previews, and if they
    /// get every file, because they were turned on without this check.
    /// </summary>
    public IReadOnlyList<string>? AcceptedEnvFiles { get; init; }

    /// <summary>Why branches have no preview; null if all have one that should.</summary>
    public string? PreviewProblem { get; init; }

    /// <summary>For the source of a preview: when the last push to its branch was seen.</summary>
    public DateTimeOffset? PushedAt { get; init; }

    /// <summary>The change of variables that waits for a build, or whose build has failed; null if there is none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public VariableAttempt? VariableAttempt { get; init; }

    /// <summary>The stored variables that hide a value which a commit has changed. Null: none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? HiddenVariables
    {
        get;
        init => field = value is [] ? null : value;
    }

    /// <returns>Null unless a change of variables waits for its release.</returns>
    public VariableAttempt? FindOpenAttempt() => VariableAttempt is { Problem: null } open ? open : null;

    /// <returns>The full name of the job that builds <see cref="Commit"/> or has built it; null if none has started.</returns>
    public string? FindBuildJob() => Build is { Job: { } job } && Build.Commit == Commit?.Id ? $"{Stack}_{job}" : null;

    /// <summary>Returns when the waiting commit is refused; null if none waits.</summary>
    public DateTimeOffset? FindDeadline() => Wait?.Since + (Settings.ImageTimeout ?? GitSettings.DefaultImageTimeout);

    byte[] IEncryptedObject.Ciphertext => SealedCredentials;

    string IEncryptedObject.Description => $"the git credentials of stack {Stack}";

    bool IEncryptedObject.IsNeededByTasks => false;

    IEncryptedObject IEncryptedObject.WithCiphertext(byte[] ciphertext, string fingerprint) =>
        this with
        {
            SealedCredentials = ciphertext,
        };
}

/// <summary>The images that a commit needs, and their registries do not have yet.</summary>
/// <param name="Reason">The answer for the first of them.</param>
public sealed record ImageWait(
    IReadOnlyList<string> Images,
    [property: Masked(QuotesContainer = true)] string Reason,
    DateTimeOffset Since
);

/// <summary>A change of variables that an image is built from. It is released with the commit, after the build.</summary>
/// <param name="RunningCommit">The hash of the commit that ran when it was made; null if the last commit did not run.</param>
public sealed record VariableAttempt(
    IReadOnlyList<string> Names,
    string? RunningCommit,
    IReadOnlyList<string> AcceptedDangers
)
{
    /// <summary>Why it was not released; null while it may be.</summary>
    public string? Problem { get; init; }
}

/// <summary>Why a stack does not follow its repository.</summary>
public sealed record SourceProblem(
    [property: Masked(MaskRule.Message, QuotesContainer = true)] string Message,
    DateTimeOffset Since
);
