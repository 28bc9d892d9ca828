namespace Gantry.Model.NodeOperations;

/// <summary>The standby copies that a failover makes current.</summary>
/// <param name="SyncedAt">The sync that the user has agreed to.</param>
public sealed record FailoverInput(IReadOnlyList<string> Volumes, DateTimeOffset SyncedAt);
