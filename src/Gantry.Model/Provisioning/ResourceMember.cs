using Gantry.Model.Ids;

namespace Gantry.Model.Provisioning;

/// <summary>One node of a <see cref="ProvisionedResource"/>.</summary>
/// <param name="Address">The node's address in the mesh when it was added.</param>
/// <param name="IsServer">False for a Swarm worker and a K3s agent.</param>
public sealed record ResourceMember(NodeId NodeId, string Name, string Address, bool IsServer)
{
    /// <summary>It was set up completely at least once.</summary>
    public bool IsJoined { get; init; }

    public bool IsLeaving { get; init; }

    /// <summary>Its Swarm node ID, or the stack revision that an S3 store deployed.</summary>
    public string? ExternalId { get; init; }

    /// <summary>How it differs from what was set up. Null if it does not.</summary>
    public string? Drift { get; init; }
}
