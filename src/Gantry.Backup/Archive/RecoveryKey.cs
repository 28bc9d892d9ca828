using System.Security.Cryptography;

namespace Gantry.Backup.Archive;

/// <summary>The key that encrypts the backups of a cluster: 256 random bits.</summary>
public sealed class RecoveryKey
{
    private const string Prefix = "gantry-recovery-1-";
    private const int KeyBytes = 32;

    private RecoveryKey(byte[] bytes) => Bytes = bytes;

    /// <summary>Identifies the key without revealing it: 16 hexadecimal digits.</summary>
    public string Id => Convert.ToHexStringLower(HMACSHA256.HashData(Bytes, "id"u8).AsSpan(0, 8));

    internal byte[] Bytes { get; }

    public static RecoveryKey Create() => new(RandomNumberGenerator.GetBytes(KeyBytes));

    /// <returns>Null unless the text is that of <see cref="Export"/>.</returns>
    public static RecoveryKey? TryParse(string text) =>
        text.Trim().Split(Prefix) is ["", { Length: 2 * KeyBytes } digits] && digits.All(char.IsAsciiHexDigit)
            ? new RecoveryKey(Convert.FromHexString(digits))
            : null;

    /// <summary>Reads a file that contains the text of <see cref="Export"/>.</summary>
    /// <exception cref="BackupException">The file cannot be read, or contains something else.</exception>
    public static RecoveryKey ReadFile(string path)
    {
        try
        {
            return TryParse(File.ReadAllText(path))
                ?? throw new BackupException(
                    $"{path} does not contain a recovery key. A key is one line: {Prefix} and {2 * KeyBytes} hexadecimal digits."
                );
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            throw new BackupException($"Cannot read the recovery key: {ex.Message}", ex);
        }
    }

    /// <summary>Returns the secret as one line of text.</summary>
    public string Export() => Prefix + Convert.ToHexStringLower(Bytes);
}
