namespace Gantry.Manager.BlobStorage;

/// <summary>The cluster's registry refuses a request. The message is for the user.</summary>
/// <param name="status">The HTTP status.</param>
/// <param name="code">One of <see cref="RegistryErrorCode"/>.</param>
internal sealed class RegistryException(int status, string code, string message) : Exception(message)
{
    public int Status => status;

    public string Code => code;
}
