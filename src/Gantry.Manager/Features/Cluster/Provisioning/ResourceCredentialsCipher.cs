using System.Text.Json;
using Gantry.Manager.Crypto;
using Gantry.Model.Api;
using Gantry.Model.Provisioning;

namespace Gantry.Manager.Features.Cluster.Provisioning;

/// <summary>Encrypts and decrypts the tokens, keys and kubeconfig of a resource.</summary>
internal sealed class ResourceCredentialsCipher(DataKeyCipher cipher)
{
    /// <returns>Empty credentials if the resource has none yet.</returns>
    public ResourceCredentials Open(ProvisionedResource resource) =>
        resource.SealedCredentials is { } ciphertext
            ? JsonSerializer.Deserialize(cipher.Open(ciphertext), ApiJsonContext.Default.ResourceCredentials)!
            : new ResourceCredentials();

    /// <param name="credentials">Null keeps those that the resource has.</param>
    public ProvisionedResource Seal(ProvisionedResource resource, ResourceCredentials? credentials) =>
        credentials is null
            ? resource
            : resource with
            {
                SealedCredentials = cipher.Seal(
                    JsonSerializer.SerializeToUtf8Bytes(credentials, ApiJsonContext.Default.ResourceCredentials)
                ),
            };
}
