using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;
using Gantry.Model.Ids;

namespace Gantry.Model.Users;

/// <summary>The text form of a credential: <c>gantry-KIND-ID-SECRET</c>, so that scanners find leaked ones.</summary>
/// <param name="Secret">64 hexadecimal digits.</param>
public sealed record EncodedCredential(CredentialKind Kind, CredentialId Id, string Secret)
{
    private const int SecretLength = 64;

    /// <summary>The encoded <see cref="ClusterLocator"/> after the secret, with its separator; empty without one.</summary>
    public string Suffix { get; init; } = "";

    public static bool TryParse(string text, [NotNullWhen(true)] out EncodedCredential? credential)
    {
        credential = null;
        var start = text.Split(ClusterLocator.Separator)[0];
        if (
            start.Split('-') is not ["gantry", var kind, var id, var secret]
            || !RandomId.TryParse(id, out var parsed)
            || secret.Length != SecretLength
            || !secret.All(char.IsAsciiHexDigitLower)
        )
            return false;
        if (ParseKind(kind) is not { } known)
            return false;
        credential = new EncodedCredential(known, new CredentialId(parsed), secret) { Suffix = text[start.Length..] };
        return true;
    }

    /// <summary>Returns the <see cref="Credential.SecretHash"/>. It covers the suffix, so only the whole text is valid.</summary>
    public byte[] ComputeSecretHash() => SHA256.HashData(Encoding.UTF8.GetBytes(Secret + Suffix));

    /// <summary>Includes the secret: never log it.</summary>
    public override string ToString() => $"gantry-{FormatKind(Kind)}-{Id}-{Secret}{Suffix}";

    private static CredentialKind? ParseKind(string word) =>
        word switch
        {
            "session" => CredentialKind.Session,
            "token" => CredentialKind.Token,
            "key" => CredentialKind.AccessKey,
            _ => null,
        };

    private static string FormatKind(CredentialKind kind) =>
        kind switch
        {
            CredentialKind.Session => "session",
            CredentialKind.AccessKey => "key",
            CredentialKind.Token or CredentialKind.Unrecognized or _ => "token",
        };
}
