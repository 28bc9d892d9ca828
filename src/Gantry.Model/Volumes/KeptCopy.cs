namespace Gantry.Model.Volumes;

/// <summary>What a node has measured of a copy that is stale or was set aside.</summary>
/// <param name="Since">When its files were first seen as they are, by the manager's clock.</param>
/// <param name="Bytes">Null if only Docker can read its files.</param>
/// <param name="Digest">A checksum of the names, sizes and metadata of its files; null if it has no size.</param>
/// <param name="ModifiedAt">The newest time of modification among its files, by the node's clock; null if it is unknown.</param>
public sealed record KeptCopy(
    DateTimeOffset Since,
    long? Bytes = null,
    string? Digest = null,
    DateTimeOffset? ModifiedAt = null
);
