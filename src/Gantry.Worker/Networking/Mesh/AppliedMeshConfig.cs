using System.Net;

namespace Gantry.Worker.Networking.Mesh;

/// <summary>A plan that is in the kernel.</summary>
/// <param name="Interface">Name of the interface that leads to the other nodes.</param>
internal sealed record AppliedMeshConfig(MeshConfig Plan, string Interface)
{
    private readonly IReadOnlyList<IPNetwork> _ranges =
    [
        .. Plan
            .Others.Where(node => !node.IsUnreachable)
            .SelectMany(MeshConfig.GetAllRanges)
            .Select(n => IPNetwork.Parse(n)),
    ];

    /// <summary>Whether a container with this address runs on another node that can be reached.</summary>
    public bool CanReach(IPAddress address) => _ranges.Any(r => r.Contains(address));
}
