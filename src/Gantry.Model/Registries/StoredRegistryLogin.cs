using System.Collections.ObjectModel;
using Gantry.Model.Secrets;

namespace Gantry.Model.Registries;

/// <summary>A login that pulls may use.</summary>
/// <param name="Secret">
/// The login as JSON, encrypted with the cluster's key; passed to a worker only for the duration of a pull.
/// </param>
public sealed record StoredRegistryLogin(string Host, string Username, byte[] Secret, DateTimeOffset UpdatedAt)
    : IEncryptedObject
{
    public IReadOnlyDictionary<string, string> Labels
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>The stack that was deployed with it, and that alone may use it; null for a login of the cluster.</summary>
    public string? Stack { get; init; }

    /// <summary>Returns the name by which a login is stored and removed: <c>HOST</c> or <c>STACK@HOST</c>.</summary>
    public static string FormatName(string? stack, string host) => stack is null ? host : $"{stack}@{host}";

    /// <inheritdoc cref="FormatName"/>
    public string GetName() => FormatName(Stack, Host);

    byte[] IEncryptedObject.Ciphertext => Secret;

    string IEncryptedObject.Description => $"the login for registry {GetName()}";

    IEncryptedObject IEncryptedObject.WithCiphertext(byte[] ciphertext, string fingerprint) =>
        this with
        {
            Secret = ciphertext,
        };
}
