using Gantry.Model.Ids;

namespace Gantry.Model.Nodes;

/// <summary>
/// An identity that a user has taken away. Its worker is told to stop its containers, unlike one that a restored store
/// merely does not know.
/// </summary>
public sealed record RevokedNode(NodeId Id, string? KeyHash);
