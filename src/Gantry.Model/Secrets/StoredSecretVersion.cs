using System.Collections.ObjectModel;
using System.Text.Json.Serialization;

namespace Gantry.Model.Secrets;

/// <summary>
/// One version of a secret or config, with its encrypted value. Its value never changes: a new value is a new version,
/// and services keep the old one until they are updated.
/// </summary>
/// <param name="Sealed">The encrypted value.</param>
/// <param name="Fingerprint">Equal for equal values. Keyed, so that a value cannot be guessed from it.</param>
public sealed record StoredSecretVersion(
    SecretKind Kind,
    string Name,
    int Version,
    byte[] Sealed,
    string Fingerprint,
    DateTimeOffset CreatedAt,
    string CreatedBy
) : IEncryptedObject
{
    /// <summary>
    /// The stack that it belongs to; null if it was created by hand for any stack.
    /// </summary>
    public string? Stack { get; init; }

    /// <summary>No file has its value, so it stays as long as the volumes of its stack. See <see cref="SecretSpec.IsStored"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsStored { get; init; }

    /// <summary>The older version whose value it has, after a rollback. Null otherwise.</summary>
    public int? RestoredVersion { get; init; }

    /// <summary>Only a one-off command has got it, from the files of its caller. It never becomes the current version.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsForCommand { get; init; }

    /// <summary>A user has set it in place of the value in its stack's files. Only a deploy of new files replaces it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool OverridesFiles { get; init; }

    /// <summary>The stacks in which an update to this version was rolled back. Their deploys do not try it again. Null: none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? FailedIn { get; init; }

    public IReadOnlyDictionary<string, string> Labels
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;

    byte[] IEncryptedObject.Ciphertext => Sealed;

    string IEncryptedObject.Description => $"version {Version} of the {SecretKindNames.Format(Kind)} {Name}";

    IEncryptedObject IEncryptedObject.WithCiphertext(byte[] ciphertext, string fingerprint) =>
        this with
        {
            Sealed = ciphertext,
            Fingerprint = fingerprint,
        };
}
