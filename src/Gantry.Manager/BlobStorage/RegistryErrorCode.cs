namespace Gantry.Manager.BlobStorage;

/// <summary>source: OCI distribution specification 1.1, "Error Codes"; <see cref="Unavailable"/> is Docker's.</summary>
internal static class RegistryErrorCode
{
    public const string BlobUnknown = "BLOB_UNKNOWN";
    public const string BlobUploadInvalid = "BLOB_UPLOAD_INVALID";
    public const string BlobUploadUnknown = "BLOB_UPLOAD_UNKNOWN";
    public const string Denied = "DENIED";
    public const string DigestInvalid = "DIGEST_INVALID";
    public const string ManifestBlobUnknown = "MANIFEST_BLOB_UNKNOWN";
    public const string ManifestInvalid = "MANIFEST_INVALID";
    public const string ManifestUnknown = "MANIFEST_UNKNOWN";
    public const string NameInvalid = "NAME_INVALID";
    public const string NameUnknown = "NAME_UNKNOWN";
    public const string TooManyRequests = "TOOMANYREQUESTS";
    public const string Unauthorized = "UNAUTHORIZED";
    public const string Unavailable = "UNAVAILABLE";
    public const string Unsupported = "UNSUPPORTED";
}
