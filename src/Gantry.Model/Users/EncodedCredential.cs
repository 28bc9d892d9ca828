using System.Diagnostics.CodeAnalysis;
using Gantry.Model.Ids;

namespace Gantry.Model.Users;

/// <summary>The text form of a credential: <c>gantry-KIND-ID-SECRET</c>, so that scanners find leaked ones.</summary>
/// <param name="Secret">64 hexadecimal digits.</param>
public sealed record EncodedCredential(CredentialKind Kind, CredentialId Id, string Secret)
{
    private const int SecretLength = 64;

    public static bool TryParse(string text, [NotNullWhen(true)] out EncodedCredential? credential)
    {
        credential = null;
        if (
            text.Split('-') is not ["gantry", var kind, var id, var secret]
            || !RandomId.TryParse(id, out var parsed)
            || secret.Length != SecretLength
            || !secret.All(char.IsAsciiHexDigitLower)
        )
            return false;
        if (ParseKind(kind) is not { } known)
            return false;
        credential = new EncodedCredential(known, new CredentialId(parsed), secret);
        return true;
    }

    /// <summary>Includes the secret: never log it.</summary>
    public override string ToString() => $"gantry-{FormatKind(Kind)}-{Id}-{Secret}";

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
