namespace Gantry.Model.Sources;

/// <summary>What lets the cluster read a private repository. Only its host gets them.</summary>
/// <param name="Token">An access token or a password, for HTTPS. The user name is that of the URL.</param>
/// <param name="SshKey">A private key without a passphrase, in a format of OpenSSH.</param>
public sealed record GitCredentials(string? Token = null, string? SshKey = null)
{
    /// <summary>A token that may post commit statuses. In a request, null keeps the stored one, and an empty one removes it.</summary>
    public string? StatusToken { get; init; }

    public override string ToString() => "git credentials";
}
