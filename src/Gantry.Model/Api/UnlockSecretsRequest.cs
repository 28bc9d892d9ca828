namespace Gantry.Model.Api;

/// <param name="Remove">Also remove the passphrase: later starts need none.</param>
public sealed record UnlockSecretsRequest(string Passphrase, bool Remove = false);
