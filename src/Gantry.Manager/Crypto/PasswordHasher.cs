using System.Globalization;
using System.Security.Cryptography;

namespace Gantry.Manager.Crypto;

/// <summary>Hashes passwords with PBKDF2, slowly on purpose: <c>pbkdf2-sha256:ROUNDS:SALT:HASH</c>.</summary>
internal static class PasswordHasher
{
    public const int MinPasswordLength = 10;

    /// <summary>The number of PBKDF2 iterations that OWASP recommends.</summary>
    private const int Rounds = 600_000;

    private const int SaltBytes = 16;
    private const int HashBytes = 32;
    private const string Method = "pbkdf2-sha256";

    /// <summary>
    /// A dummy hash that takes as long to check as a real one, so that timing does not reveal which users exist.
    /// </summary>
    private static readonly string DummyHash = Write(new byte[SaltBytes], new byte[HashBytes]);

    public static string Hash(string password)
    {
        var salt = RandomNumberGenerator.GetBytes(SaltBytes);
        return Write(salt, Rfc2898DeriveBytes.Pbkdf2(password, salt, Rounds, HashAlgorithmName.SHA256, HashBytes));
    }

    /// <param name="hash">The stored hash, or null if the user does not exist or has no password.</param>
    public static bool Matches(string password, string? hash)
    {
        var parts = (hash ?? DummyHash).Split(':');
        var expected = Convert.FromHexString(parts[3]);
        var found = Rfc2898DeriveBytes.Pbkdf2(
            password,
            Convert.FromHexString(parts[2]),
            int.Parse(parts[1], CultureInfo.InvariantCulture),
            HashAlgorithmName.SHA256,
            expected.Length
        );
        return CryptographicOperations.FixedTimeEquals(found, expected) && hash is not null;
    }

    private static string Write(byte[] salt, byte[] hash) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{Method}:{Rounds}:{Convert.ToHexStringLower(salt)}:{Convert.ToHexStringLower(hash)}"
        );
}
