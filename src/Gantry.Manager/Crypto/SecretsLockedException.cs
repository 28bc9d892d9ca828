namespace Gantry.Manager.Crypto;

/// <summary>Secrets are needed, but nobody has given their passphrase since the server started.</summary>
internal sealed class SecretsLockedException()
    : Exception("The secrets have been locked since the server started. Unlock them with 'gantry unlock'.");
