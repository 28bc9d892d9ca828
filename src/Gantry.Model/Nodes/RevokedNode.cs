using Gantry.Model.Ids;

namespace Gantry.Model.Nodes;

/// <summary>
/// An identity that a user has taken away. Its worker is told to stop its containers, unlike one that a restored store
/// merely does not know.
/// </summary>
/// <param name="RevokedAt">Null if an earlier version has stored it.</param>
public sealed record RevokedNode(NodeId Id, string? KeyHash, DateTimeOffset? RevokedAt = null);
