namespace Gantry.Model.Api;

/// <summary>A request to unlock the cluster's secrets.</summary>
/// <param name="Remove">Also remove the passphrase: later starts need none.</param>
public sealed record UnlockSecretsRequest(string Passphrase, bool Remove = false);
