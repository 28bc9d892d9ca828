namespace Gantry.Manager.Features.Sources;

/// <summary>A repository cannot be read. The message has no credentials.</summary>
internal sealed class GitException(string message) : Exception(message)
{
    /// <summary>The commit is the cause, so another attempt would fail too.</summary>
    public bool IsPermanent { get; init; }
}
