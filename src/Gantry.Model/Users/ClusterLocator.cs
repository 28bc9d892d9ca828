using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;

namespace Gantry.Model.Users;

/// <summary>
/// The end of a token, after a dot: where its cluster is, and how to recognize it. See decision 0083.
/// </summary>
/// <param name="Fingerprint">SHA-256 of the CA's certificate when the token was created, 64 hexadecimal digits.</param>
/// <param name="Addresses">URLs of the managers' API.</param>
public sealed record ClusterLocator(string Fingerprint, IReadOnlyList<string> Addresses)
{
    public const char Separator = '.';

    /// <summary>In a request for the CA: the ID of the token for which the server should vouch.</summary>
    public const string TokenHeader = "Gantry-Token-Id";

    /// <summary>In the response: the result of <see cref="ComputeProof"/>.</summary>
    public const string ProofHeader = "Gantry-Authority-Proof";

    /// <returns>Null if the token has none, or if that is damaged.</returns>
    public static ClusterLocator? FromToken(string token)
    {
        if (
            token.Split(Separator) is not [_, var text]
            || !Base64Url.IsValid(text, out var length)
            || length <= SHA256.HashSizeInBytes
        )
            return null;
        var bytes = Base64Url.DecodeFromChars(text);
        return new ClusterLocator(
            Convert.ToHexStringLower(bytes.AsSpan(0, SHA256.HashSizeInBytes)),
            Encoding.UTF8.GetString(bytes.AsSpan(SHA256.HashSizeInBytes)).Split(' ')
        );
    }

    /// <summary>Returns the value with which the token's cluster, and nobody else, vouches for a CA.</summary>
    /// <param name="secretHash">See <see cref="Credential.SecretHash"/>.</param>
    public static string ComputeProof(ReadOnlySpan<byte> secretHash, string fingerprint) =>
        Convert.ToHexStringLower(HMACSHA256.HashData(secretHash, Encoding.ASCII.GetBytes($"gantry-ca {fingerprint}")));

    /// <summary>Returns the <see cref="EncodedCredential.Suffix"/>. It has only characters that a bearer token may have (RFC 6750).</summary>
    public string ToSuffix()
    {
        byte[] bytes = [.. Convert.FromHexString(Fingerprint), .. Encoding.UTF8.GetBytes(string.Join(' ', Addresses))];
        return $"{Separator}{Base64Url.EncodeToString(bytes)}";
    }
}
