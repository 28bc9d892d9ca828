namespace Gantry.Model.Api;

/// <summary>Response of <c>POST /v1/backups/recovery-key</c>.</summary>
/// <param name="Key">The secret that opens the cluster's backups; empty for a dry run.</param>
public sealed record RecoveryKeyItem(string Key);
