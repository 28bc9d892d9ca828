using System.Collections.ObjectModel;
using System.Text.Json.Serialization;
using Gantry.Model.Ids;
using Gantry.Model.Secrets;

namespace Gantry.Model.Users;

/// <summary>
/// A session, token or access key that authenticates a user. Except for access keys, only the holder knows the secret.
/// </summary>
/// <param name="User">Name of the user.</param>
/// <param name="Name">A display name: what it is for, or the browser that logged in.</param>
public sealed record Credential(
    CredentialId Id,
    CredentialKind Kind,
    string User,
    string Name,
    DateTimeOffset CreatedAt,
    DateTimeOffset ExpiresAt
) : IEncryptedObject
{
    /// <summary>SHA-256 of the secret.</summary>
    public IReadOnlyList<byte> SecretHash
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>An access key's secret, encrypted: signatures can only be checked with the secret itself.</summary>
    public IReadOnlyList<byte> Secret
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>The roles to which the credential is limited. If empty, it has all permissions of its user.</summary>
    public IReadOnlyList<RoleGrant> Roles
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>What it may deploy beyond the allow rules of its user. Null: nothing.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public CredentialAllowance? Allowance { get; init; }

    /// <summary>Whether the access key can only sign webhooks that start the poll of a git source.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsPollOnly { get; init; }

    [JsonPropertyName("storedPurpose")]
    public CredentialPurpose Purpose { get; init; }

    /// <summary>Null if an earlier version has stored it. It then belongs to the account as that version left it.</summary>
    public CredentialParent? Parent { get; init; }

    /// <summary>The credential that created it, and those that created that one. Null if none did, or it is unknown.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<CredentialId>? Creators { get; init; }

    /// <summary>Accurate to a few minutes. Null: never used.</summary>
    public DateTimeOffset? LastUsedAt { get; init; }

    /// <summary>
    /// The latest time of an accepted signature that was ahead of the server's clock, in Unix seconds; 0 if none was.
    /// </summary>
    public long SignedUntil { get; init; }

    public IReadOnlyDictionary<string, string> Labels
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;

    byte[] IEncryptedObject.Ciphertext => [.. Secret];

    string IEncryptedObject.Description => $"the access key {Name} of {User}";

    bool IEncryptedObject.IsNeededByTasks => false;

    /// <summary>Returns the purpose of a token or access key that a user creates with this lifetime.</summary>
    public static CredentialPurpose ChoosePurpose(TimeSpan lifetime) =>
        lifetime <= TimeSpan.FromDays(7) ? CredentialPurpose.Job : CredentialPurpose.Automation;

    /// <summary>Returns it after a request that it has authenticated.</summary>
    public Credential WithUse(DateTimeOffset now) =>
        this with
        {
            LastUsedAt = now,
            ExpiresAt =
                Purpose == CredentialPurpose.AdminClient ? now + (ExpiresAt - (LastUsedAt ?? CreatedAt)) : ExpiresAt,
        };

    IEncryptedObject IEncryptedObject.WithCiphertext(byte[] ciphertext, string fingerprint) =>
        this with
        {
            Secret = ciphertext,
        };
}
