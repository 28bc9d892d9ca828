namespace Gantry.Model.Api;

/// <summary>What a prune removed.</summary>
/// <param name="Versions">The versions that were removed, in ascending order; empty when all are needed.</param>
/// <param name="IsRemoved">No version is left: the secret or config no longer exists.</param>
public sealed record SecretPruneResult(string Name, IReadOnlyList<int> Versions, bool IsRemoved);
