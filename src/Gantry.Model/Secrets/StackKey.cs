namespace Gantry.Model.Secrets;

/// <summary>The age key with which the cluster decrypts the SOPS files of a stack. It outlives the stack.</summary>
/// <param name="Recipient">The public half, <c>age1…</c>.</param>
/// <param name="SealedIdentity">The private half, encrypted with the data key.</param>
public sealed record StackKey(string Stack, string Recipient, byte[] SealedIdentity) : IEncryptedObject
{
    byte[] IEncryptedObject.Ciphertext => SealedIdentity;

    string IEncryptedObject.Description => $"the age key of stack {Stack}";

    bool IEncryptedObject.IsNeededByTasks => false;

    IEncryptedObject IEncryptedObject.WithCiphertext(byte[] ciphertext, string fingerprint) =>
        this with
        {
            SealedIdentity = ciphertext,
        };
}
