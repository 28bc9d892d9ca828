using System.Collections.ObjectModel;
using Gantry.Model.Secrets;

namespace Gantry.Model.Registries;

/// <summary>A login that pulls may use.</summary>
/// <param name="Secret">
/// The login as JSON, encrypted with the cluster's key; passed to a worker only for the duration of a pull.
/// </param>
public sealed record StoredRegistryLogin(string Host, string Username, byte[] Secret, DateTimeOffset UpdatedAt)
    : IEncryptedObject
{
    public IReadOnlyDictionary<string, string> Labels
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;

    byte[] IEncryptedObject.Ciphertext => Secret;

    string IEncryptedObject.Description => $"the login for registry {Host}";

    IEncryptedObject IEncryptedObject.WithCiphertext(byte[] ciphertext, string fingerprint) =>
        this with
        {
            Secret = ciphertext,
        };
}
