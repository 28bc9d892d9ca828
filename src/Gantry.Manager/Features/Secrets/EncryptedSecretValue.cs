using Gantry.Model.Secrets;

namespace Gantry.Manager.Features.Secrets;

/// <summary>A value for a secret or config that a deploy brings along, encrypted.</summary>
internal sealed record EncryptedSecretValue(SecretKind Kind, string Name, byte[] Sealed, string Fingerprint)
{
    public IReadOnlyDictionary<string, string>? Labels { get; init; }

    /// <inheritdoc cref="StoredSecretVersion.RestoredVersion"/>
    public int? RestoredVersion { get; init; }
}
