namespace Gantry.Model.Backups;

/// <summary>An access key for S3 storage.</summary>
/// <param name="SessionToken">Only for a temporary key.</param>
public sealed record S3Credentials(string AccessKeyId, string SecretAccessKey, string? SessionToken = null)
{
    public override string ToString() => AccessKeyId;
}
