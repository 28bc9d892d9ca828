namespace Gantry.Model.Provisioning;

/// <summary>The settings of an S3 store.</summary>
/// <param name="Type">
/// <c>seaweedfs</c> or <c>minio</c>. Null keeps the type of an existing store or of its kept volume, and is otherwise
/// <c>seaweedfs</c>.
/// </param>
/// <param name="Port">Published on the loopback address of every node.</param>
/// <param name="Bucket">Created with the store.</param>
/// <param name="Image">Null uses the tested release of the type.</param>
public sealed record S3StoreOptions(
    string? Type = null,
    int Port = S3StoreOptions.DefaultPort,
    string Bucket = S3StoreOptions.DefaultBucket,
    string? Image = null
)
{
    public const string MinIO = "minio";
    public const string SeaweedFS = "seaweedfs";
    public const int DefaultPort = 9000;
    public const string DefaultBucket = "backups";
    public const string Region = "us-east-1";

    /// <summary>Returns the URL that processes on any node use.</summary>
    public string GetEndpoint() => $"http://127.0.0.1:{Port}";
}
