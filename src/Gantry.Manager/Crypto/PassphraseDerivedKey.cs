using System.Security.Cryptography;

namespace Gantry.Manager.Crypto;

/// <summary>A key that is derived from a passphrase.</summary>
internal sealed class PassphraseDerivedKey(byte[] salt, byte[] key)
{
    public const int SaltLength = 16;

    // Takes about 0.2 s, once for each start. source: OWASP Password Storage Cheat Sheet, PBKDF2-HMAC-SHA512
    private const int Iterations = 210_000;

    public DataKeyCipher Cipher { get; } = new(key);

    public static byte[] Derive(string passphrase, byte[] salt) =>
        Rfc2898DeriveBytes.Pbkdf2(passphrase, salt, Iterations, HashAlgorithmName.SHA512, DataKeyCipher.KeyLength);

    /// <returns>The salt and the encrypted keys.</returns>
    public byte[] Wrap(IReadOnlyList<byte[]> keys) => [.. salt, .. Cipher.Seal(keys.SelectMany(k => k).ToArray())];
}
