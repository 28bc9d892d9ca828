using System.Collections.ObjectModel;
using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Secrets;

/// <summary>
/// One version of a secret or config, with its encrypted value. Its value never changes: a new value is a new version, and
/// services go on with the old one until they are updated.
/// </summary>
/// <param name="Sealed">The encrypted value.</param>
/// <param name="Fingerprint">Equal for equal values. Keyed, so that a value cannot be guessed from it.</param>
public sealed record StoredSecretVersion(SecretKind Kind, string Name, int Version, byte[] Sealed, string Fingerprint, DateTimeOffset CreatedAt, string CreatedBy)
    : IEncryptedObject
{
    /// <summary>The stack whose files define it, and with which it is removed; null if it was created by hand.</summary>
    public string? Stack { get; init; }

    /// <summary>The older version whose value it has, after a rollback. Null otherwise.</summary>
    public int? RestoredVersion { get; init; }

    public IReadOnlyDictionary<string, string> Labels { get; init => field = value ?? ReadOnlyDictionary<string, string>.Empty; } = ReadOnlyDictionary<string, string>.Empty;

    byte[] IEncryptedObject.Ciphertext => Sealed;

    string IEncryptedObject.Description => $"version {Version} of the {SecretKindNames.Of(Kind)} {Name}";

    IEncryptedObject IEncryptedObject.WithCiphertext(byte[] ciphertext, string fingerprint) =>
        this with { Sealed = ciphertext, Fingerprint = fingerprint };
}

[JsonConverter(typeof(TolerantEnumConverter<SecretKind>))]
public enum SecretKind
{
    Unrecognized = -1,

    /// <summary>Its value is never shown.</summary>
    Secret,

    /// <summary>A configuration file: stored and delivered in the same way, but it may be shown.</summary>
    Config,

    /// <summary>A certificate with its private key, on its way to an ingress. Stored as a <see cref="Certificates.StoredIngressCertificate"/>.</summary>
    Certificate,
}

public static class SecretKindNames
{
    /// <summary>The word for people: <c>secret</c> or <c>config</c>.</summary>
    public static string Of(SecretKind kind) => kind switch { SecretKind.Config => "config", SecretKind.Certificate => "certificate", SecretKind.Secret or SecretKind.Unrecognized or _ => "secret" };
}

/// <summary>
/// A secret that files declare, and the source of its value: one of a file, a variable, a plug-in, or the cluster. The value
/// itself is never stored here.
/// </summary>
/// <param name="Name">Name in the cluster: <c>STACK_KEY</c>, or as given in the file.</param>
/// <param name="External">It exists already, and is not created or removed with a stack.</param>
public sealed record SecretSpec(string Name, bool External = false)
{
    /// <summary>Path as written in the file, relative to the project folder.</summary>
    public string? File { get; init; }

    /// <summary>Name of an environment variable of the user who deploys.</summary>
    public string? Environment { get; init; }

    /// <summary>Name of the Docker plug-in that has the value.</summary>
    public string? Driver { get; init; }

    /// <summary>For <see cref="Driver"/>. Null: none.</summary>
    public IReadOnlyDictionary<string, string>? DriverOptions { get; init; }

    /// <summary>Expands templates in the value for each task: <c>golang</c>. Null leaves the value unchanged.</summary>
    public string? TemplateDriver { get; init; }

    public IReadOnlyDictionary<string, string> Labels { get; init => field = value ?? ReadOnlyDictionary<string, string>.Empty; } = ReadOnlyDictionary<string, string>.Empty;
}
