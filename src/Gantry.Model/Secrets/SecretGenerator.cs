using System.Security.Cryptography;

namespace Gantry.Model.Secrets;

/// <summary>Generates the values of secrets.</summary>
public static class SecretGenerator
{
    public const int MaxLength = 1000;

    /// <summary>Returns random letters and digits, which need no quoting in a URL or a shell.</summary>
    public static byte[] Generate(int length) =>
        RandomNumberGenerator.GetItems("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"u8, length);
}
