namespace Gantry.Model.Backups;

/// <summary>What restic needs to open the repository of one stack. It never holds the recovery key on a node.</summary>
/// <param name="Url">A folder, or an <c>s3:</c> URL as restic takes it.</param>
/// <param name="KeyId">The key that the password opens. Without it, restic tries each, which takes half a second.</param>
public sealed record RepositoryAccess(string Url, string Password, string? KeyId = null)
{
    public S3Credentials? Credentials { get; init; }

    public string? Region { get; init; }

    /// <summary>Null for no limit.</summary>
    public long? UploadBytesPerSecond { get; init; }

    /// <summary>If set, the node reaches the repository of this name through the leader, and ignores the URL.</summary>
    public string? NameOnLeader { get; init; }

    public override string ToString() => Url;
}
