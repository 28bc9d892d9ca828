using System.Text.Json.Serialization;
using Gantry.Model.Secrets;

namespace Gantry.Model.Api;

/// <summary>Stored proof that the change of a request with an <c>Idempotency-Key</c> was made.</summary>
/// <param name="Name">A hash of the caller and the key.</param>
/// <param name="Sealed">An encrypted <see cref="SavedResponse"/>; empty if the secrets were locked.</param>
public sealed record IdempotencyRecord(string Name, DateTimeOffset ExpiresAt, byte[] Sealed) : IEncryptedObject
{
    byte[] IEncryptedObject.Ciphertext => Sealed;

    string IEncryptedObject.Description => "the response to a recent request";

    bool IEncryptedObject.IsNeededByTasks => false;

    IEncryptedObject IEncryptedObject.WithCiphertext(byte[] ciphertext, string fingerprint) =>
        this with
        {
            Sealed = ciphertext,
        };
}

/// <summary>The encrypted part of an <see cref="IdempotencyRecord"/>.</summary>
/// <param name="Fingerprint">The hash of the request. Unencrypted, it would help to guess a password in the body.</param>
/// <param name="Body">The JSON body; null if the response is not saved.</param>
public sealed record SavedResponse(string Fingerprint, int Status, byte[]? Body)
{
    /// <summary>The value of the header <see cref="ChangeProgress.Header"/>; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Progress { get; init; }
}
