namespace Gantry.Model.Provisioning;

/// <summary>Lets a worker tell the Swarm that Gantry created from any other.</summary>
/// <param name="ResourceId">The value of the label that Gantry sets on the Swarm.</param>
/// <param name="ManagerAddress">The manager's address in the mesh.</param>
/// <param name="ManagerId">The manager's Swarm node ID. Null until the Swarm exists.</param>
/// <param name="NodeId">The Swarm node ID with which this engine last joined. Null if it has not.</param>
public sealed record SwarmMembership(
    string ResourceId,
    string ManagerAddress,
    string? ManagerId = null,
    string? NodeId = null
);
