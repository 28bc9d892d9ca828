using Gantry.Model.Secrets;

namespace Gantry.Model.Sources;

/// <summary>The git repository that a stack follows. See decision 0063.</summary>
/// <param name="SealedCredentials">The <see cref="GitCredentials"/> as JSON, encrypted with the data key.</param>
public sealed record GitSource(string Stack, GitSettings Settings, byte[] SealedCredentials) : IEncryptedObject
{
    /// <summary>The user whose rights limit its deploys. Null for the server's own administrator.</summary>
    public string? Owner { get; init; }

    /// <summary>The pinned key of an SSH server, as <c>ALGORITHM BASE64</c>.</summary>
    public string? HostKey { get; init; }

    /// <summary>When a user last deployed or changed it. A poll that began earlier changes nothing.</summary>
    public DateTimeOffset UpdatedAt { get; init; }

    /// <summary>Counts the requests for an early poll, such as those of a webhook.</summary>
    public long PollRequests { get; init; }

    public bool IsPaused { get; init; }

    /// <summary>The last commit that was deployed or refused. Polls do not try it again.</summary>
    public GitCommit? Commit { get; init; }

    /// <summary>The revision of the stack after that commit was deployed. Null if it was refused.</summary>
    public int? Revision { get; init; }

    /// <summary>The warnings of that commit's deploy.</summary>
    public IReadOnlyList<string>? Warnings { get; init; }

    /// <summary>Why that commit was refused; null if it was not.</summary>
    public SourceProblem? Refusal { get; init; }

    /// <summary>Why the last poll failed; null if it did not.</summary>
    public SourceProblem? FetchFailure { get; init; }

    byte[] IEncryptedObject.Ciphertext => SealedCredentials;

    string IEncryptedObject.Description => $"the git credentials of stack {Stack}";

    bool IEncryptedObject.IsNeededByTasks => false;

    IEncryptedObject IEncryptedObject.WithCiphertext(byte[] ciphertext, string fingerprint) =>
        this with
        {
            SealedCredentials = ciphertext,
        };
}

/// <summary>Why a stack does not follow its repository.</summary>
public sealed record SourceProblem(string Message, DateTimeOffset Since);
