namespace Gantry.Model.Secrets;

/// <summary>Provides the display names of secret kinds.</summary>
public static class SecretKindNames
{
    /// <summary>The word for display: <c>secret</c> or <c>config</c>.</summary>
    public static string Format(SecretKind kind) =>
        kind switch
        {
            SecretKind.Config => "config",
            SecretKind.Certificate => "certificate",
            SecretKind.Secret or SecretKind.Unrecognized or _ => "secret",
        };
}
