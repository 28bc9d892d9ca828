namespace Gantry.Model.Api;

/// <summary>Body of <c>POST /v1/volumes/{volume}/move</c>.</summary>
/// <param name="To">The node that becomes the home.</param>
/// <param name="From">The node whose copy moves, if the volume has one on each node.</param>
public sealed record VolumeMoveRequest(string To, string? From = null);

/// <summary>Body of <c>POST /v1/volumes/{volume}/use</c>.</summary>
/// <param name="Node">The node whose copy becomes the current one. Optional if only one node has <paramref name="Copy"/>.</param>
/// <param name="From">The node whose copy it replaces, if the volume has one on each node.</param>
/// <param name="Copy">The name of a kept or standby copy; null for the node's copy of the volume's own name.</param>
public sealed record VolumeUseRequest(string? Node, string? From = null, string? Copy = null);

/// <summary>Body of <c>POST /v1/volumes/{volume}/reset</c>.</summary>
/// <param name="Node">The node whose copy is given up, if several are lost.</param>
public sealed record VolumeResetRequest(string? Node = null);
