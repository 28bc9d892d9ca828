namespace Gantry.Model.Managers;

/// <summary>The options of a manager that apply to the whole cluster, as messages name them.</summary>
public static class SharedOption
{
    public const string Acme = "--acme-*";
    public const string Oidc = "--oidc-*";
    public const string Passphrase = "--secrets-passphrase-file";
}
