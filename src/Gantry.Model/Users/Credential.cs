using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization;
using Gantry.Model.Ids;
using Gantry.Model.Json;
using Gantry.Model.Secrets;

namespace Gantry.Model.Users;

/// <summary>Something with which a user proves who they are. Its secret is only known to its holder, except for access keys.</summary>
/// <param name="User">Name of the user.</param>
/// <param name="Name">For people: what it is for, or the browser that logged in.</param>
public sealed record Credential(CredentialId Id, CredentialKind Kind, string User, string Name, DateTimeOffset CreatedAt, DateTimeOffset ExpiresAt)
    : IEncryptedObject
{
    /// <summary>SHA-256 of the secret.</summary>
    public IReadOnlyList<byte> SecretHash { get; init => field = value ?? []; } = [];

    /// <summary>An access key's secret, encrypted: signatures can only be checked with the secret itself.</summary>
    public IReadOnlyList<byte> Secret { get; init => field = value ?? []; } = [];

    /// <summary>Limits what the user may do with it. Empty: everything that they may do.</summary>
    public IReadOnlyList<RoleGrant> Roles { get; init => field = value ?? []; } = [];

    /// <summary>Accurate to a few minutes. Null: never used.</summary>
    public DateTimeOffset? LastUsedAt { get; init; }

    byte[] IEncryptedObject.Ciphertext => [.. Secret];

    string IEncryptedObject.Description => $"the access key {Name} of {User}";

    bool IEncryptedObject.IsNeededByTasks => false;

    IEncryptedObject IEncryptedObject.WithCiphertext(byte[] ciphertext, string fingerprint) =>
        this with { Secret = ciphertext };
}

[JsonConverter(typeof(TolerantEnumConverter<CredentialKind>))]
public enum CredentialKind
{
    Unrecognized,

    /// <summary>A browser that has logged in. Sent as a cookie.</summary>
    Session,

    /// <summary>Sent as <c>Authorization: Bearer TOKEN</c>.</summary>
    Token,

    /// <summary>Signs requests, and is never sent itself.</summary>
    AccessKey,
}

/// <summary>The text form of a credential: <c>gantry-KIND-ID-SECRET</c>, so that scanners find leaked ones.</summary>
/// <param name="Secret">64 hexadecimal digits.</param>
public sealed record EncodedCredential(CredentialKind Kind, CredentialId Id, string Secret)
{
    private const int SecretLength = 64;

    public static bool TryParse(string text, [NotNullWhen(true)] out EncodedCredential? credential)
    {
        credential = null;
        if (text.Split('-') is not ["gantry", var kind, var id, var secret] || !RandomId.TryParse(id, out var parsed) || secret.Length != SecretLength || !secret.All(char.IsAsciiHexDigitLower))
            return false;
        if (KindOf(kind) is not { } known)
            return false;
        credential = new EncodedCredential(known, new CredentialId(parsed), secret);
        return true;
    }

    /// <summary>Includes the secret: never log it.</summary>
    public override string ToString() => $"gantry-{WordFor(Kind)}-{Id}-{Secret}";

    private static CredentialKind? KindOf(string word) => word switch { "session" => CredentialKind.Session, "token" => CredentialKind.Token, "key" => CredentialKind.AccessKey, _ => null };

    private static string WordFor(CredentialKind kind) => kind switch { CredentialKind.Session => "session", CredentialKind.AccessKey => "key", CredentialKind.Token or CredentialKind.Unrecognized or _ => "token" };
}
