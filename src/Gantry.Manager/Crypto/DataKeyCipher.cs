using System.Security.Cryptography;

namespace Gantry.Manager.Crypto;

/// <summary>
/// Encrypts sensitive values for the store and its backups, using AES-256-GCM with the data key. During a key rotation,
/// it also decrypts values that were encrypted with previous keys.
/// </summary>
internal sealed class DataKeyCipher
{
    public const int KeyLength = 32;

    private const byte Version = 1;
    private const int NonceLength = 12;
    private const int TagLength = 16;
    private const int HeaderLength = 1 + NonceLength + TagLength;

    private volatile KeyRing? _ring;

    /// <param name="dataKeys">The data keys, 32 bytes each. The first one encrypts.</param>
    /// <param name="save">Makes a changed list of keys durable.</param>
    public DataKeyCipher(IReadOnlyList<byte[]> dataKeys, Action<IReadOnlyList<byte[]>> save) =>
        _ring = new KeyRing(dataKeys, save);

    /// <summary>Creates a cipher with a fixed key that cannot be rotated.</summary>
    public DataKeyCipher(byte[] key)
        : this([key], static _ => throw new InvalidOperationException("This encryption key cannot be rotated.")) { }

    private DataKeyCipher() { }

    /// <summary>
    /// Whether the passphrase for the keys has not been entered yet. Until then, members that need a key throw
    /// <see cref="SecretsLockedException"/>.
    /// </summary>
    public bool IsLocked => _ring is null;

    /// <summary>Whether a replacement of the data key is not complete.</summary>
    public bool HasOldKeys => Ring.Keys.Count > 1;

    private KeyRing Ring => _ring ?? throw new SecretsLockedException();

    private IReadOnlyList<byte[]> Keys => Ring.Keys;

    public static DataKeyCipher CreateLocked() => new();

    /// <summary>Unlocks this cipher with the keys of another cipher.</summary>
    public void Unlock(DataKeyCipher opened) => _ring = opened.Ring;

    /// <summary>Keeps the keys in another place from now on.</summary>
    public void MoveTo(Action<IReadOnlyList<byte[]>> save)
    {
        save(Keys);
        _ring = new KeyRing(Keys, save);
    }

    public byte[] Seal(ReadOnlySpan<byte> plaintext)
    {
        var ciphertext = new byte[HeaderLength + plaintext.Length];
        ciphertext[0] = Version;
        var nonce = ciphertext.AsSpan(1, NonceLength);
        RandomNumberGenerator.Fill(nonce);
        using var cipher = new AesGcm(Keys[0], TagLength);
        cipher.Encrypt(
            nonce,
            plaintext,
            ciphertext.AsSpan(HeaderLength),
            ciphertext.AsSpan(1 + NonceLength, TagLength),
            ciphertext.AsSpan(0, 1)
        );
        return ciphertext;
    }

    /// <summary>
    /// Computes a fingerprint that is equal for equal values and useless for guessing them without the key. Changes
    /// with the data key.
    /// </summary>
    public string ComputeFingerprint(ReadOnlySpan<byte> plaintext) =>
        Convert.ToHexStringLower(HMACSHA256.HashData(Keys[0], plaintext));

    /// <exception cref="CryptographicException">
    /// The value was encrypted with another key or has been modified.
    /// </exception>
    public byte[] Open(ReadOnlySpan<byte> ciphertext)
    {
        if (ciphertext.Length < HeaderLength || ciphertext[0] != Version)
            throw new CryptographicException(
                "The data was not encrypted by Gantry: its first byte is not a known version."
            );
        foreach (var key in Keys)
        {
            if (TryOpen(ciphertext, key) is { } plaintext)
                return plaintext;
        }

        throw new AuthenticationTagMismatchException("The data was encrypted with another key, or has been modified.");
    }

    public bool CanOpen(ReadOnlySpan<byte> ciphertext) => IsOpenedBy(ciphertext, Keys);

    /// <summary>Whether the newest key encrypted the value.</summary>
    public bool IsCurrent(ReadOnlySpan<byte> ciphertext) => IsOpenedBy(ciphertext, [Keys[0]]);

    /// <summary>Encrypts with a new key from now on. The previous ones still open what they encrypted.</summary>
    public void AddKey()
    {
        // Save the key before anything is encrypted with it.
        var ring = Ring with { Keys = [RandomNumberGenerator.GetBytes(KeyLength), .. Keys] };
        ring.Save(ring.Keys);
        _ring = ring;
    }

    /// <summary>
    /// Removes the previous keys from disk. They stay in memory, because a reader may hold an older snapshot of the
    /// store.
    /// </summary>
    public void DropOldKeys() => Ring.Save([Keys[0]]);

    private static bool IsOpenedBy(ReadOnlySpan<byte> ciphertext, IReadOnlyList<byte[]> keys)
    {
        if (ciphertext.Length < HeaderLength || ciphertext[0] != Version)
            return false;
        foreach (var key in keys)
        {
            if (TryOpen(ciphertext, key) is not null)
                return true;
        }

        return false;
    }

    private static byte[]? TryOpen(ReadOnlySpan<byte> ciphertext, byte[] key)
    {
        var plaintext = new byte[ciphertext.Length - HeaderLength];
        using var cipher = new AesGcm(key, TagLength);
        try
        {
            cipher.Decrypt(
                ciphertext.Slice(1, NonceLength),
                ciphertext[HeaderLength..],
                ciphertext.Slice(1 + NonceLength, TagLength),
                plaintext,
                ciphertext[..1]
            );
            return plaintext;
        }
        catch (AuthenticationTagMismatchException)
        {
            return null;
        }
    }

    private sealed record KeyRing(IReadOnlyList<byte[]> Keys, Action<IReadOnlyList<byte[]>> Save);
}
