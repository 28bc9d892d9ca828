using Gantry.Model.Networks;
using Gantry.Wire;

namespace Gantry.Worker.Networking.Mesh;

/// <summary>A node's connections to the containers of other nodes. They outlive the process.</summary>
internal interface IMeshInterface
{
    /// <summary>The largest MTU of the tunnel that the plan and the kernel's routes allow.</summary>
    int MaxMtu { get; }

    /// <summary>Name of the interface that leads to the other nodes.</summary>
    /// <exception cref="NetworkingException">The address of a node does not resolve.</exception>
    Task<string> ResolveNameAsync(MeshConfig config, CancellationToken ct);

    /// <summary>Makes the kernel agree with the plan. Changes nothing if it already does.</summary>
    /// <returns>Whether anything had to be changed.</returns>
    /// <exception cref="NetworkingException">A tool is missing or was refused; the message says what to do.</exception>
    Task<bool> ApplyAsync(MeshConfig config, CancellationToken ct);

    /// <summary>Ends the connections to other nodes. Routes go with the node's own address.</summary>
    Task RemoveAsync(CancellationToken ct);

    /// <summary>Lets the bridges of these subnets answer for containers that run on other nodes.</summary>
    /// <returns>The other ranges of this machine.</returns>
    Task<IReadOnlyList<string>> ShareSubnetsAsync(IReadOnlySet<string?> shared, CancellationToken ct);

    /// <summary>Sets the MTU of the tunnel.</summary>
    /// <exception cref="NetworkingException">The interface is gone.</exception>
    Task SetMtuAsync(int bytes, CancellationToken ct);

    /// <summary>Sends one packet of this size at once, without fragments, and waits for the answer.</summary>
    /// <returns>The round trip in milliseconds; null if the node does not answer.</returns>
    Task<double?> PingAsync(MeshNode node, int bytes, TimeSpan timeout, CancellationToken ct);

    /// <summary>Lets the other nodes of the plan ask for their <see cref="MeshNode.StaleVolumes"/>. Idempotent.</summary>
    /// <param name="config">Null to stop.</param>
    Task ServeStaleVolumesAsync(MeshConfig? config);

    /// <summary>Asks another node which of this node's volumes are stale. Takes up to a second.</summary>
    /// <returns>An empty list if it knows of none, or does not answer.</returns>
    Task<IReadOnlyList<StaleVolume>> AskForStaleVolumesAsync(MeshNode node, CancellationToken ct);

    /// <summary>Reads the counters of the connection to each other node. Sends nothing.</summary>
    Task<IReadOnlyList<MeshPeer>> ReadPeersAsync(AppliedMeshConfig mesh, CancellationToken ct);
}
