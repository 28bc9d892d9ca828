namespace Gantry.Model.Secrets;

/// <summary>Provides the display names of secret kinds.</summary>
public static class SecretKindNames
{
    /// <summary>Returns <c>secret</c>, <c>config</c> or <c>certificate</c>.</summary>
    public static string Format(SecretKind kind) =>
        kind switch
        {
            SecretKind.Config => "config",
            SecretKind.Certificate => "certificate",
            SecretKind.Secret or SecretKind.Unrecognized or _ => "secret",
        };
}
