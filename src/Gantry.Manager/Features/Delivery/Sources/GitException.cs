namespace Gantry.Manager.Features.Delivery.Sources;

/// <summary>A repository cannot be read. The message has no credentials.</summary>
internal sealed class GitException(string message) : Exception(message)
{
    /// <summary>The commit is the cause, so another attempt would fail too.</summary>
    public bool IsPermanent { get; init; }

    /// <summary>Whether the server has answered with a redirect, which is never followed.</summary>
    public bool IsRedirect { get; init; }
}
