namespace Gantry.Model.Api;

/// <summary>Whether the cluster's secrets are locked by a passphrase.</summary>
/// <param name="Locked">
/// Nobody has given the passphrase since the server started: what needs secrets waits or is refused.
/// </param>
/// <param name="HasPassphrase">Every start needs the passphrase.</param>
public sealed record SecretsLockStatus(bool Locked, bool HasPassphrase);
