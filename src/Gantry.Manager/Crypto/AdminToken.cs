using System.Security.Cryptography;
using System.Text;

namespace Gantry.Manager.Crypto;

/// <summary>The first administrator's token, stored only as a hash.</summary>
internal sealed class AdminToken
{
    public const string HashFile = "admin-token.sha256";

    private const int TokenBytes = 32;
    private const string Prefix = "gantry_";

    private readonly EncryptionKeyStore _keys;
    private readonly byte[] _hash;

    private AdminToken(EncryptionKeyStore keys, byte[] hash, string? unsavedToken)
    {
        _keys = keys;
        _hash = hash;
        UnsavedToken = unsavedToken;
    }

    /// <summary>
    /// The token itself, until <see cref="Save"/> is called: written only to the caller's context file.
    /// </summary>
    public string? UnsavedToken { get; }

    /// <summary>Loads the stored token, or creates a new one.</summary>
    /// <param name="first">The token to use if none is stored; null for a random one.</param>
    public static AdminToken Open(EncryptionKeyStore keys, string? first = null)
    {
        if (keys.Read(HashFile) is { } known)
            return new AdminToken(keys, Convert.FromHexString(known.Trim()), null);

        var token = first ?? Prefix + Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(TokenBytes));
        return new AdminToken(keys, ComputeHash(token), token);
    }

    /// <summary>
    /// Stores the token's hash. Call it once the user has the token: after a crash before that, a new one is created.
    /// </summary>
    public void Save() => _keys.Write(HashFile, Convert.ToHexStringLower(_hash));

    /// <summary>Compares in constant time.</summary>
    public bool Matches(string? token) => CryptographicOperations.FixedTimeEquals(ComputeHash(token ?? ""), _hash);

    private static byte[] ComputeHash(string token) => SHA256.HashData(Encoding.UTF8.GetBytes(token));
}
