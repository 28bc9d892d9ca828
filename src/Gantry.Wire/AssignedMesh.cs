namespace Gantry.Wire;

/// <summary>All nodes between which containers reach each other, the receiver itself included.</summary>
/// <param name="IsEncrypted">
/// False: the nodes are on one trusted network, and route packets to each other's addresses.
/// </param>
/// <param name="MaxMtu">The cluster's limit for packets inside the tunnel, in bytes. Zero: none.</param>
public sealed record AssignedMesh(bool IsEncrypted, IReadOnlyList<MeshNode> Nodes, int MaxMtu = 0);
