using System.Collections.ObjectModel;
using System.Text.Json.Serialization;
using Gantry.Model.Secrets;

namespace Gantry.Model.Users;

/// <summary>A user account of the cluster.</summary>
/// <param name="Roles">The user's own roles, in addition to the roles of their groups.</param>
public sealed record User(string Name, IReadOnlyList<RoleGrant> Roles, DateTimeOffset CreatedAt) : IEncryptedObject
{
    public IReadOnlyList<string> Groups
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>
    /// The privileges that the user may deploy without the role operator, each a <see cref="Services.Privilege.Rule"/>.
    /// In addition to those of their groups.
    /// </summary>
    public IReadOnlyList<string> AllowRules
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>
    /// The hash in the format of <c>PasswordHasher</c>; null if the user cannot log in with a password.
    /// </summary>
    public string? PasswordHash { get; init; }

    /// <summary>When the password was last replaced, which ends the logins. Null: never.</summary>
    public DateTimeOffset? PasswordChangedAt { get; init; }

    /// <summary>When an administrator last changed the roles or groups, which ends the logins in browsers. Null: never.</summary>
    public DateTimeOffset? RolesChangedAt { get; init; }

    /// <summary>The secret of the user's one-time passwords, encrypted; null if a password is enough.</summary>
    public IReadOnlyList<byte>? TotpSecret { get; init; }

    /// <summary>The time step of the last one-time password that was accepted. No earlier one is accepted again.</summary>
    public long TotpStep { get; init; }

    /// <summary>The issuer and subject of a user who was created by single sign-on; null for a local user.</summary>
    public string? ExternalId { get; init; }

    /// <summary>Whether the first single sign-on with the name as its verified email address becomes this user.</summary>
    public bool IsInvited { get; init; }

    /// <summary>Whether it was created as the owner of a token, for an administrator who is no user.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsForTokens { get; init; }

    /// <summary>Null: no JWT acts as this user.</summary>
    public IReadOnlyList<TrustRule>? TrustRules { get; init; }

    public IReadOnlyDictionary<string, string> Labels
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;

    byte[] IEncryptedObject.Ciphertext => [.. TotpSecret ?? []];

    string IEncryptedObject.Description => $"the one-time passwords of {Name}";

    bool IEncryptedObject.IsNeededByTasks => false;

    IEncryptedObject IEncryptedObject.WithCiphertext(byte[] ciphertext, string fingerprint) =>
        this with
        {
            TotpSecret = ciphertext,
        };
}
