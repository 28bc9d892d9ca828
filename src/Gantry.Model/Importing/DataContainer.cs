using Gantry.Model.Ids;

namespace Gantry.Model.Importing;

/// <summary>A container of an imported Swarm service that has a local volume, or writes to a folder of its node.</summary>
/// <param name="SwarmNodeId">The ID that Swarm has for the node.</param>
public sealed record DataContainer(string Id, NodeId NodeId, string SwarmNodeId);
