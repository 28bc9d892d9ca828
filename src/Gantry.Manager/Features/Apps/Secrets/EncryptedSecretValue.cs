using Gantry.Model.Secrets;

namespace Gantry.Manager.Features.Apps.Secrets;

/// <summary>An encrypted secret or config value that is sent with a deploy.</summary>
internal sealed record EncryptedSecretValue(SecretKind Kind, string Name, byte[] Sealed, string Fingerprint)
{
    public IReadOnlyDictionary<string, string>? Labels { get; init; }

    /// <inheritdoc cref="StoredSecretVersion.RestoredVersion"/>
    public int? RestoredVersion { get; init; }

    /// <summary>It was generated, and is used only if the secret has no value yet.</summary>
    public bool IsInitial { get; init; }

    /// <summary>It comes with a one-off command, and must not replace a value that the stack has.</summary>
    public bool IsForCommand { get; init; }
}
